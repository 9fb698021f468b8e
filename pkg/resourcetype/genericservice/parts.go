package genericservice

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/systemd"
)

// An umbrella unit, such as Debian's postgresql.service, runs no server itself. Its parts do (systemd.Unit.Parts), so the
// resource controls them too:
//
//  1. The record names their control groups before the umbrella starts. A kill needs no answer from systemd.
//  2. Their guards and drop-ins require the umbrella's permit. The umbrella's own guard is not enough, because systemd
//     starts the dependencies of a unit whose condition fails.
//  3. Every stop revokes that permit first, so no part starts after the kill.

// partRecord is what the run state keeps of a part.
type partRecord struct {
	Unit   string `json:"unit"`
	Cgroup string `json:"cgroup"`
	// Monitored is false for a part that need not run: a job that has finished, or a unit whose condition is not met.
	Monitored bool `json:"monitored,omitempty"`
}

// part returns one part of the unit. Its own record is never saved.
func (s *subject) part(r partRecord) *subject {
	one := &subject{Type: s.Type, units: s.units, inst: s.inst, spec: s.spec, unit: r.Unit, umbrella: s.unit}
	one.record = record{Begun: true, Started: s.record.Started, Cgroup: r.Cgroup, DropIn: one.dropInPath()}
	return one
}

// parts returns the recorded parts, except those that another resource has taken since.
func (s *subject) parts() []*subject {
	var parts []*subject
	for _, r := range s.record.Parts {
		part := s.part(r)
		if owner, _ := part.dropInOwner(); owner != otherResource { // while that is unknown, the record's claim stands
			parts = append(parts, part)
		}
	}
	return parts
}

// monitored returns the unit, and those of its parts that must run.
func (s *subject) monitored() []*subject {
	units := []*subject{s}
	for _, r := range s.record.Parts {
		if r.Monitored {
			units = append(units, s.part(r))
		}
	}
	return units
}

// describe asks systemd about a unit until it answers, also during a health check.
func (s *subject) describe(ctx context.Context, name string) (*systemd.Unit, error) {
	return patient{s.Type.units}.Unit(ctx, name)
}

// addParts appends the parts that the record lacks, and returns them. It does not save the record.
func (s *subject) addParts(ctx context.Context, umbrella *systemd.Unit) ([]*systemd.Unit, error) {
	all, err := umbrella.AllParts(ctx, s.describe)
	if err != nil {
		return nil, err
	}

	var added []*systemd.Unit
	for _, u := range all {
		if slices.ContainsFunc(s.record.Parts, func(r partRecord) bool { return r.Unit == u.Name }) {
			continue
		}
		part := s.part(partRecord{Unit: u.Name})
		foreign, err := part.isForeign(ctx, u)
		if err != nil {
			return nil, err
		}
		if foreign {
			continue
		}

		found, err := part.recordOf(u)
		if err != nil {
			return nil, err
		}
		s.record.Parts = append(s.record.Parts, partRecord{Unit: u.Name, Cgroup: found.Cgroup})
		added = append(added, u)
	}
	return added, nil
}

// isForeign reports whether a part has another owner. If that is a Resource on another host, only its guard shows it.
func (s *subject) isForeign(ctx context.Context, u *systemd.Unit) (bool, error) {
	if owner, err := s.otherOwner(u); owner != "" || err != nil || nameFits(u.Name) != nil {
		return true, err
	}
	return s.needsOtherPermit(ctx, u)
}

// claimParts records the parts before a start, ends any that already run, and gives each its drop-in.
func (s *subject) claimParts(ctx context.Context, found *systemd.Unit) error {
	if found.Type != "oneshot" {
		return nil
	}
	// Generators derive the parts from configuration files, which a checkpoint may just have replaced.
	if len(s.spec.Checkpoints) > 0 {
		if err := s.units.Reload(ctx); err != nil {
			return err
		}
	}
	umbrella, err := s.describe(ctx, s.unit)
	if err != nil {
		return err
	}

	// A failed start kills what the record names, so a copy that holds real data stops before it is recorded.
	units, err := s.addParts(ctx, umbrella)
	if err == nil {
		err = s.stopParts(ctx)
	}
	if err != nil || len(units) == 0 {
		return err
	}
	if err := s.inst.Save(s.record); err != nil {
		return err
	}

	for i, u := range units {
		part := s.part(s.record.Parts[i])
		if _, err := part.end(ctx); err != nil {
			return fmt.Errorf("cleaning up after an earlier start: %w", err)
		}
		if err := part.takeCharge(ctx, u); err != nil {
			return err
		}
		_ = s.units.ResetFailed(ctx, part.unit) // a unit that is not loaded has nothing to forget
	}
	return nil
}

// awaitParts judges the parts after the umbrella's start, which succeeds without them and need not wait for them.
func (s *subject) awaitParts(ctx context.Context) error {
	var skipped error
	for i := range s.record.Parts {
		r := &s.record.Parts[i]
		part := s.part(*r)
		u, err := part.awaitJob(ctx)
		if err != nil {
			return err
		}

		err = started(u, "")
		switch {
		case err == nil:
			running, err := part.recordOf(u)
			if err != nil {
				return err
			}
			part.noteState(u.State)
			r.Cgroup = running.Cgroup
			r.Monitored = true
		case u.Active == "inactive" && u.Type == "oneshot":
		case u.Active == "inactive" && !u.Condition:
			skipped = err
		default:
			return err
		}
	}

	if nothingRuns := len(s.monitored()) == 1; nothingRuns {
		return skipped
	}
	return nil
}

// awaitJob describes the unit once its start has ended. Asking for that start again would repeat a job that has finished.
func (s *subject) awaitJob(ctx context.Context) (*systemd.Unit, error) {
	s.transitions.end(s.unit)
	defer s.follow(ctx, "starts", func(u *systemd.Unit) time.Duration { return u.StartTimeout })()

	for pause := settle; ; pause = min(2*pause, lookPause) {
		if err := tick.Sleep(ctx, pause); err != nil {
			return nil, fmt.Errorf("waiting for the start of %s: %w", s.unit, err)
		}
		if u, err := s.describe(ctx, s.unit); err != nil || u.Job == 0 {
			return u, err
		}
	}
}

// adoptParts takes over, without a restart, the parts that an older agent has not recorded or that were added since.
// mustRun says whether a part that is not yet monitored has to run from now on.
func (s *subject) adoptParts(ctx context.Context, mustRun func(*systemd.Unit) bool) error {
	umbrella, err := s.describe(ctx, s.unit)
	if err != nil {
		return err
	}
	added, err := s.addParts(ctx, umbrella)
	if err == nil && len(added) > 0 {
		err = s.inst.Save(s.record)
	}
	if err != nil {
		return err
	}

	changed := false
	for i := range s.record.Parts {
		r := &s.record.Parts[i]
		part := s.part(*r)
		owner, _ := part.dropInOwner()
		if r.Monitored || owner == otherResource {
			continue
		}
		u, err := part.takeChargeInPlace(ctx, owner)
		if err != nil {
			return err
		}
		r.Monitored = mustRun(u)
		changed = changed || r.Monitored
	}
	if !changed {
		return nil
	}
	return s.inst.Save(s.record)
}

// takeChargeInPlace gives a part that may be running its drop-in, unless that is in force, and describes the part.
func (s *subject) takeChargeInPlace(ctx context.Context, owner writer) (*systemd.Unit, error) {
	u, err := s.describe(ctx, s.unit)
	if err != nil || owner == thisResource && s.hasSettings(u) {
		return u, err
	}

	// The network name needs a helper that starts with the part. Without it, the part's stop command would hang.
	s.spec.GenericService = new(*s.spec.GenericService)
	s.spec.GenericService.UseNetworkName = false
	return u, s.takeCharge(ctx, u)
}

// hasStarted also holds for a server that has failed while no agent watched it.
func hasStarted(u *systemd.Unit) bool {
	return settled(u.State) || u.Type != "oneshot" && u.Active != "inactive"
}

// runsNow does not hold for a new part that fails to start, which is no reason to restart the parts that serve.
func runsNow(u *systemd.Unit) bool { return settled(u.State) }

// stopParts stops the parts gracefully. The stop of their umbrella does not wait for them.
func (s *subject) stopParts(ctx context.Context) error {
	for _, part := range s.parts() {
		state, err := s.units.State(ctx, part.unit)
		if err != nil {
			return err
		}
		if !state.Runs() && state.Job == 0 {
			continue
		}

		// After a kill without systemd, a stop would wait for the missing control group. The caller's kill ends that wait.
		if _, err := outside.Stat(part.record.Cgroup); errors.Is(err, fs.ErrNotExist) && state.Active == "deactivating" {
			continue
		}
		if err := part.stop(ctx); err != nil {
			return err
		}
	}
	return nil
}

// guardedParts returns the parts of a unit as the guards were last written. It needs no record and no I/O.
func (t *Type) guardedParts(unit string) []string {
	permits := t.guards.permits.Load()
	if permits == nil {
		return nil
	}
	var parts []string
	for name, umbrella := range *permits {
		if umbrella == unit && name != unit {
			parts = append(parts, name)
		}
	}
	slices.Sort(parts)
	return parts
}

// findStrayPart finds a part that runs although its umbrella does not, as after a boot without its guard.
func (s *subject) findStrayPart(ctx context.Context) (string, error) {
	for _, name := range s.guardedParts(s.unit) {
		state, err := s.units.State(ctx, name)
		if err != nil {
			return "", err
		}
		if state.Runs() {
			return name + " was started", nil
		}
		if owner, _ := s.part(partRecord{Unit: name}).dropInOwner(); owner == thisResource {
			return name + " was left by a forced stop", nil // its drop-in would block a start in maintenance
		}
	}
	return "", nil
}
