package custom

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/driver"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
)

// LooksAlive runs the driver's quick health check.
func (t *Type) LooksAlive(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	return s.check(ctx, driver.LooksAlive)
}

// IsAlive runs the driver's thorough health check.
func (t *Type) IsAlive(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	return s.check(ctx, driver.IsAlive)
}

// check skips a health check that cannot be run, for example while the driver's package is being reinstalled. Failing the resource
// would stop a working service that could not be started again. A contained resource fails when that has lasted for its
// pendingTimeout. Any other could not be stopped without its driver, so it stays online, and Maintain reports it.
func (s *subject) check(ctx context.Context, action driver.Action) error {
	if !s.record.Begun {
		return errors.New("the resource was not started on this host")
	}
	if s.record.Contained && s.empty() {
		s.files().PublishOutput(s.record.Secrets)
		return fmt.Errorf("all processes of driver %s have exited", s.record.Driver)
	}
	err := s.succeed(ctx, action, s.checkTimeout())
	if !s.record.Started || !errors.Is(err, driver.ErrNotRun) {
		s.unchecked.Delete(s.inst.Resource.UID)
		return err
	}
	since, _ := s.unchecked.LoadOrStore(s.inst.Resource.UID, time.Now())
	if s.record.Contained && time.Since(since.(time.Time)) > s.pendingTimeout() {
		return fmt.Errorf("no health check could be run for longer than pendingTimeout (%s): %w", s.pendingTimeout(), err)
	}
	s.inst.Log.Info("Failed to run a driver's health check; the resource stays online", "reason", err.Error())
	return nil
}

// Maintain implements resourcetype.Maintainer: it reports a resource whose health checks are skipped.
func (t *Type) Maintain(_ context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil || !s.record.Started {
		return err
	}
	if _, err := driver.Find(t.dirs, s.record.Driver); err != nil {
		return fmt.Errorf("the resource's health is unknown, because its checks cannot be run: %w", err)
	}
	return nil
}

// Adopt kills the health checks that the previous agent was running, and takes the resource over if it is healthy.
func (t *Type) Adopt(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, killTimeout)
	defer cancel()
	_ = s.actions().Kill(limited) // an action that waits for a paused disk must not fail the resource
	for _, action := range []driver.Action{driver.Online, driver.Offline} {
		if s.job(action).Started() {
			return fmt.Errorf("driver %s %s has not finished", s.record.Driver, action)
		}
	}
	if err := s.check(ctx, driver.IsAlive); err != nil || s.record.Started {
		return err
	}
	// The previous agent ended during the start, which this check has now completed.
	s.record.Started = true
	if err := inst.Save(s.record); err != nil {
		inst.Log.Error(err, "Failed to record that a resource has started; it stays online")
	}
	return nil
}

// Watch runs the thorough health check as soon as a main process exits.
func (t *Type) Watch(ctx context.Context, inst *resourcetype.Instance) (<-chan error, error) {
	s, err := t.subject(inst)
	if err != nil {
		return nil, err
	}
	return scripted.Watch(ctx, s.service(), func(ctx context.Context) error { return s.check(ctx, driver.IsAlive) }), nil
}
