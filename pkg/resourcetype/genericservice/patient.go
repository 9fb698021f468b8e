package genericservice

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

// patient repeats each call to systemd until it is answered or the context ends.
//
// systemd answers nothing during a reload, which any other unit's start or stop may request. That says nothing about this
// service, and a failed start or stop ends with a kill. A start or an ordinary stop therefore gives systemd the
// operation's whole time. A forced stop must not wait, and a health check waits only briefly, to find new parts.
//
// Kill and Changes are not repeated, because their callers go on without an answer.
type patient struct{ manager }

// patientSubject returns the subject for a start or an ordinary stop.
func (t *Type) patientSubject(inst *resourcetype.Instance) (*subject, error) {
	s, err := t.subject(inst)
	if err != nil {
		return nil, err
	}

	s.units = patient{t.units}
	return s, nil
}

// questionContext limits a question in the middle of a kill, unless the operation can wait for systemd.
func (s *subject) questionContext(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, waits := s.units.(patient); waits {
		return context.WithCancel(ctx)
	}
	return bounded(ctx)
}

func (p patient) Unit(ctx context.Context, name string) (*systemd.Unit, error) {
	return answerOf(ctx, p.manager.Unit, name)
}

func (p patient) State(ctx context.Context, name string) (systemd.State, error) {
	return answerOf(ctx, p.manager.State, name)
}

func (p patient) Instances(ctx context.Context, template string) ([]string, error) {
	return answerOf(ctx, p.manager.Instances, template)
}

func (p patient) Start(ctx context.Context, name string) (string, error) {
	return answerOf(ctx, p.manager.Start, name)
}

func (p patient) Stop(ctx context.Context, name string) (string, error) {
	return answerOf(ctx, p.manager.Stop, name)
}

func (p patient) Cancel(ctx context.Context, name string) error {
	return untilAnswered(ctx, func() error { return p.manager.Cancel(ctx, name) })
}

func (p patient) ResetFailed(ctx context.Context, name string) error {
	return untilAnswered(ctx, func() error { return p.manager.ResetFailed(ctx, name) })
}

// Reload cannot keep a slow systemd busy: one request waits as long as ctx allows, so only a failed connection repeats it.
func (p patient) Reload(ctx context.Context) error {
	return untilAnswered(ctx, func() error { return p.manager.Reload(ctx) })
}

func answerOf[T any](ctx context.Context, call func(context.Context, string) (T, error), name string) (result T, err error) {
	err = untilAnswered(ctx, func() (err error) {
		result, err = call(ctx, name)
		return err
	})
	return result, err
}

func untilAnswered(ctx context.Context, call func() error) error {
	for {
		err := call()
		if !systemd.Unanswered(err) || tick.Sleep(ctx, time.Second) != nil {
			return err
		}
	}
}
