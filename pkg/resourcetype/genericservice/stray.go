package genericservice

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

// pacemakerDropIn exists while Pacemaker runs a unit.
const pacemakerDropIn = "50-pacemaker.conf"

// FindStray implements resourcetype.StrayFinder.
func (t *Type) FindStray(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	s, err := t.subject(inst)
	if err != nil {
		return "", err
	}
	if err := nameFits(s.unit); err != nil {
		return "", err
	}
	state, err := s.units.State(ctx, s.unit)
	if err != nil {
		return "", err
	}
	owner, err := s.dropInOwner()
	if err != nil || owner == otherResource {
		return "", err
	}
	if s.isTrigger() && owner == thisResource { // killed while systemd was busy; its drop-ins still block the service
		return s.unit + " was left by a forced stop", nil
	}
	switch {
	case state.Runs():
		return s.unit + " was started", nil
	case s.isTrigger():
		return s.findStrayService(ctx)
	}
	return s.findStrayPart(ctx)
}

// StopStray implements resourcetype.StrayFinder. If ctx ends first, systemd continues the stop, and Online waits for it.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.patientSubject(inst)
	if err != nil {
		return err
	}
	u, err := s.units.Unit(ctx, s.unit)
	if err != nil {
		return err
	}
	if u.Name != s.unit { // the unit behind an alias may be another resource's
		return fmt.Errorf("%s is an alias of %s", s.unit, u.Name)
	}
	owner, err := s.otherOwner(u)
	if err != nil {
		return err
	}
	if owner != "" {
		return fmt.Errorf("%s belongs to %s", s.unit, owner)
	}
	if s.record, err = s.recordOf(u); err != nil {
		return err
	}
	if err := s.claimService(ctx, u, &s.record); err != nil {
		return err
	}
	if _, err := s.addParts(ctx, u); err != nil {
		return err
	}
	return s.shutDown(ctx)
}

// otherOwner names who else runs the unit by right, or returns "".
func (s *subject) otherOwner(u *systemd.Unit) (string, error) {
	switch owner, err := s.dropInOwner(); {
	case err != nil:
		return "", err
	case owner == otherResource:
		return "another Resource", nil
	case slices.ContainsFunc(u.DropIns, func(path string) bool { return filepath.Base(path) == pacemakerDropIn }):
		return "Pacemaker", nil
	}
	return "", nil
}

// stopPredecessor stops a copy that runs on the node where the resource is about to start. That copy may hold
// real data, so it gets the time of an ordinary stop.
func (s *subject) stopPredecessor(ctx context.Context) error {
	if err := s.inst.MayStart(); err != nil {
		return fmt.Errorf("not starting %s: %w", s.unit, err)
	}
	s.inst.Log.Info("Restarting a unit that was started outside the cluster", "unit", s.unit)
	return s.stop(ctx)
}
