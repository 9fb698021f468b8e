package genericservice

import (
	"context"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

// Offline has systemd stop the unit, kills what a stop leaves behind, and takes the drop-in away.
func (t *Type) Offline(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.patientSubject(inst)
	if err != nil || !s.record.Begun {
		return err
	}
	if err := s.shutDown(ctx); err != nil {
		return err
	}
	return s.forget()
}

// shutDown stops the unit, its parts and what it has triggered, and removes the drop-ins.
func (s *subject) shutDown(ctx context.Context) error {
	if err := s.revokePermit(); err != nil {
		return err
	}
	if err := s.stop(ctx); err != nil {
		return err
	}
	if err := s.stopServices(ctx, s.record); err != nil {
		return err
	}
	if err := s.stopParts(ctx); err != nil {
		return err
	}
	if _, err := s.end(ctx); err != nil {
		return err
	}
	for _, other := range s.otherUnits() {
		if err := other.release(ctx); err != nil {
			return err
		}
	}
	return s.release(ctx)
}

// stop asks systemd to stop the unit, or joins the stop that is under way, and waits for it.
func (s *subject) stop(ctx context.Context) error {
	defer s.follow(ctx, "stops", func(u *systemd.Unit) time.Duration { return u.StopTimeout })()
	_, err := s.units.Stop(ctx, s.unit)
	return err
}

// forget notes that nothing of the instance is left.
func (s *subject) forget() error {
	s.record = record{}
	return s.inst.Save(s.record)
}
