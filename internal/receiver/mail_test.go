package receiver

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/emersion/go-smtp"

	"github.com/quorate/quorate/api/v1alpha1"
)

// codeRelay answers a recipient such as 451@example.com with that code.
type codeRelay struct{ relay }

func (*codeRelay) Rcpt(to string, _ *smtp.RcptOptions) error {
	name, _, _ := strings.Cut(to, "@")
	if code, err := strconv.Atoi(name); err == nil {
		return &smtp.SMTPError{Code: code, Message: "refused"}
	}
	return nil
}

func TestRefusalOfSomeRecipients(t *testing.T) {
	const ops, greylisted, full, unknown = "ops@example.com", "451@example.com", "452@example.com", "550@example.com"
	for name, c := range map[string]struct {
		to, deferred []string
		mails        int
		final        bool
	}{
		"temporary":         {to: []string{ops, greylisted}, deferred: []string{greylisted}, mails: 1},
		"permanent":         {to: []string{unknown, ops}, mails: 1, final: true},
		"both":              {to: []string{full, ops, unknown}, deferred: []string{full}, mails: 1},
		"nobody accepts it": {to: []string{greylisted, unknown}},
	} {
		t.Run(name, func(t *testing.T) {
			mails := make(chan []byte, len(c.to))
			server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) {
				return &codeRelay{relay{loggedIn: true, mails: mails}}, nil
			}))
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			wantError(t, err, "")
			go server.Serve(listener)
			t.Cleanup(func() { server.Close() })
			target := &Target{AlertReceiver: v1alpha1.AlertReceiver{Mail: &v1alpha1.MailReceiver{
				Server: listener.Addr().String(), TLS: v1alpha1.MailNoTLS, From: "q@example.com", To: c.to,
			}}}

			err = target.Send(t.Context(), message("node-a"))

			wantError(t, err, "refused")
			deferred, _ := errors.AsType[DeferredError](err)
			final := errors.As(err, new(PartialError))
			if !slices.Equal(deferred.To, c.deferred) || final != c.final || len(mails) != c.mails {
				t.Errorf("got %d mails, the deferred recipients %v, and final=%t", len(mails), deferred.To, final)
			}
		})
	}
}
