package alerts

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/receiver"
)

// mail answers as Target.Send does.
func (w *world) mail(recipients []string, m *receiver.Message) error {
	for _, address := range recipients {
		if address != w.greylisted {
			w.messages = append(w.messages, address+": "+describe(m.Alerts))
		}
	}

	refusal := errors.New("451 greylisted")
	switch {
	case !slices.Contains(recipients, w.greylisted):
		return nil
	case len(recipients) == 1:
		return refusal
	}
	return receiver.DeferredError{Err: refusal, To: []string{w.greylisted}}
}

// deferAlert makes an alert reach one of two recipients.
func (w *world) deferAlert() {
	w.kill(1, 2, 3)
	synctest.Wait()
	mail := &v1alpha1.MailReceiver{Server: "mail:25", From: "q@x", To: []string{"ops@x", "pager@x"}}
	w.objects.Cluster.Spec.Alerts.Receivers = []v1alpha1.AlertReceiver{{Name: "mail", Mail: mail}}
	w.greylisted = "pager@x"
	w.start(1, 2, 3)
	w.after(2 * time.Minute)

	w.kill(3)
	w.after(10*time.Second, "ops@x: firing NodeDown")
}

func TestDeferredRecipientGetsTheAlertAlone(t *testing.T) {
	inWorld(t, func(w *world) {
		w.deferAlert()
		w.after(20 * time.Second)

		w.change(func() { w.greylisted = "" })
		w.after(time.Hour, "pager@x: firing NodeDown")
		if got := w.notifiers[1].cfg.Problems.List(); len(got) > 0 {
			w.Errorf("the sender still reports %v", got)
		}
	})
}

func TestDeferredRecipientSurvivesARestart(t *testing.T) {
	inWorld(t, func(w *world) {
		w.deferAlert()

		w.kill(1, 2)
		w.change(func() { w.greylisted = "" })
		w.start(1, 2)
		w.after(time.Hour, "pager@x: firing NodeDown")
	})
}

func TestDeferredRecipientDelaysNobodyElse(t *testing.T) {
	inWorld(t, func(w *world) {
		w.deferAlert()

		w.start(3)
		w.after(2*time.Minute, "ops@x: resolved NodeDown")
		w.change(func() { w.greylisted = "" })
		w.after(time.Hour, "pager@x: resolved NodeDown")
	})
}
