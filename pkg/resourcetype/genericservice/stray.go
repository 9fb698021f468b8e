package genericservice

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

const (
	// strayGrace is how long a stray copy may take to stop before it is killed.
	strayGrace = 10 * time.Second
	// pacemakerDropIn exists while Pacemaker runs a unit.
	pacemakerDropIn = "50-pacemaker.conf"
)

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
	if err != nil || !state.Runs() || s.belongsToOther() {
		return "", err
	}
	return s.unit + " was started", nil
}

// StopStray implements resourcetype.StrayFinder. If ctx ends first, systemd continues the stop, and Online waits for it.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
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
	if owner := s.otherOwner(u); owner != "" {
		return fmt.Errorf("%s belongs to %s", s.unit, owner)
	}
	if s.record, err = s.recordOf(u); err != nil {
		return err
	}
	if err := s.revokePermit(); err != nil {
		return err
	}
	if err := s.stopWithin(ctx, strayGrace); err != nil {
		return err
	}
	if _, err := s.end(ctx); err != nil {
		return err
	}
	return s.release(ctx)
}

// otherOwner names who else runs the unit by right, or returns "".
func (s *subject) otherOwner(u *systemd.Unit) string {
	switch {
	case s.belongsToOther():
		return "another Resource"
	case slices.ContainsFunc(u.DropIns, func(path string) bool { return filepath.Base(path) == pacemakerDropIn }):
		return "Pacemaker"
	}
	return ""
}

// stopPredecessor stops a copy that runs on the node where the resource is about to start. Before the first start under the
// cluster, that copy may hold the real data, so it gets the time of an ordinary stop.
func (s *subject) stopPredecessor(ctx context.Context) error {
	if err := s.inst.MayStart(); err != nil {
		return fmt.Errorf("not starting %s: %w", s.unit, err)
	}
	s.inst.Log.Info("Restarting a unit that was started outside the cluster", "unit", s.unit)
	if !s.inst.Provisioned {
		return s.stop(ctx)
	}
	return s.stopWithin(ctx, strayGrace)
}

// stopWithin is stop, but returns nil when the time is up. The caller kills what is left.
func (s *subject) stopWithin(ctx context.Context, grace time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	err := s.stop(limited)
	if errors.Is(err, context.DeadlineExceeded) {
		return ctx.Err()
	}
	return err
}
