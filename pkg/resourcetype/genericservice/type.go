package genericservice

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

// Name is the type's name in Resource.spec.type.
const Name = string(v1alpha1.TypeGenericService)

// Units is what this type asks of systemd. systemd.Manager has it.
type Units interface {
	Unit(ctx context.Context, name string) (*systemd.Unit, error)
	State(ctx context.Context, name string) (systemd.State, error)
	Start(ctx context.Context, name string) (result string, err error)
	Stop(ctx context.Context, name string) (result string, err error)
	Cancel(ctx context.Context, name string) error
	Kill(ctx context.Context, name string, signal int32) error
	ResetFailed(ctx context.Context, name string) error
	Reload(ctx context.Context) error
	Changes(ctx context.Context, name string) (<-chan struct{}, error)
}

// manager has the methods that were added after Units was released.
type manager interface {
	Units
	Instances(ctx context.Context, template string) ([]string, error)
}

// Type is the resource type GenericService.
type Type struct {
	units manager
	// dropIns is where systemd looks for files that are gone after a reboot.
	dropIns string
	// mount finds where the control groups are that systemd makes.
	mount func(root string) (string, error)
	// packageLocks are the files that a package manager locks while it works.
	packageLocks []string
	guards       guards
	transitions  transitions
	// silences has the time since which systemd has not said whether a unit is restarting.
	silences transitions
	// withProcesses has the units that had processes, and no job, when they were last seen.
	withProcesses sync.Map
}

// New returns the type, for the units of this host.
func New() *Type {
	return &Type{
		units: systemd.New(), dropIns: "/run/systemd/system", mount: systemdMount, packageLocks: packageLocks,
		guards: guards{persistent: "/etc/systemd/system", packageFile: "/usr/lib/systemd/system/" + agentUnit},
	}
}

// systemdMount is the hierarchy of version 2 in which root is, if systemd keeps its units there too: else a guardian would find none of their
// processes, and take them for stopped.
func systemdMount(root string) (string, error) {
	mount, err := cgroup.Mount(root)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(filepath.Join(mount, "init.scope")); err != nil {
		return "", fmt.Errorf("systemd does not use cgroup v2 (%w): boot the host without systemd.legacy_systemd_cgroup_controller, "+
			"or with systemd.unified_cgroup_hierarchy=1", err)
	}
	return mount, nil
}

// record is what the run state keeps of an instance.
type record struct {
	// Begun is saved before anything of the unit is changed or started, and taken back when it is as it was.
	Begun bool `json:"begun,omitempty"`
	// Unit that was started: the spec may name another one by now.
	Unit string `json:"unit,omitempty"`
	// Cgroup is the unit's control group, by its whole path. It is known before the start.
	Cgroup string `json:"cgroup,omitempty"`
	// Started says that the start has come to its end: systemd will not begin it any more.
	Started bool `json:"started,omitempty"`
	// DropIn is the file that was written.
	DropIn string `json:"dropIn,omitempty"`
	// Service is the service or template that a timer or socket starts. Slice is the directory of its control groups.
	Service string `json:"service,omitempty"`
	Slice   string `json:"slice,omitempty"`
	// Parts are the services of an umbrella unit.
	Parts []partRecord `json:"parts,omitempty"`
}

// subject is an instance with all that is read from it.
type subject struct {
	*Type
	// units is the type's systemd, as the present operation asks it: see patient.
	units  manager
	inst   *resourcetype.Instance
	spec   v1alpha1.ResourceSpec
	record record
	// unit is the name: the one that was started, else that of the spec.
	unit string
	// hurried says that systemd was told not to wait for the end of a stop.
	hurried bool
	// triggered is set if unit is started by the resource's timer or socket. It is that record's Service.
	triggered string
	// umbrella is set if unit is a part of the resource's unit, and names that unit.
	umbrella string
}

func (t *Type) subject(inst *resourcetype.Instance) (*subject, error) {
	s := &subject{Type: t, units: t.units, inst: inst}
	if err := json.Unmarshal(inst.Spec, &s.spec); err != nil {
		return nil, fmt.Errorf("reading the spec of %s: %w", inst.Resource, err)
	}
	if s.spec.GenericService == nil {
		return nil, fmt.Errorf("the spec of %s has no genericService", inst.Resource)
	}
	if _, err := inst.LoadData(&s.record); err != nil {
		return nil, err
	}
	s.unit = s.spec.GenericService.Unit
	if s.record.Begun {
		s.unit = s.record.Unit
	}
	return s, nil
}

// settle is how long a unit of type simple must run to count as online: systemd calls it started before its program has begun.
const settle = 10 * time.Millisecond

// Resumes implements resourcetype.Resumer: systemd continues a job whether or not the agent waits for it.
func (t *Type) Resumes() {}

// StopsWhileStarting implements resourcetype.EarlyStopper: a stop job replaces the start job.
func (t *Type) StopsWhileStarting() {}

// Online starts the unit, and returns when systemd says that it has started. A copy that was started outside the cluster is stopped
// first, because it started without the group's disks and addresses.
func (t *Type) Online(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.patientSubject(inst)
	if err != nil {
		return err
	}
	t.transitions.end(s.unit)
	resumed, err := s.resume(ctx)
	if !resumed && err == nil {
		err = s.begin(ctx)
	}
	if err == nil || !s.record.Begun || proc.Detached(ctx) {
		return err
	}
	return errors.Join(err, t.Terminate(context.WithoutCancel(ctx), inst))
}

// resume continues the start that the previous agent asked systemd for. It returns false if there is none.
func (s *subject) resume(ctx context.Context) (resumed bool, err error) {
	if !s.inst.Resumed || !s.record.Begun || s.lacksPermit() {
		return false, nil
	}
	u, err := s.units.Unit(ctx, s.unit)
	switch {
	case err != nil:
		return false, err
	case u.Active == "failed" && u.Job == 0:
		return true, started(u, "")
	case !u.Runs() && u.Job == 0:
		return false, nil
	}
	return true, s.start(ctx) // systemd merges the request with the job that it has
}

// begin makes a new start.
func (s *subject) begin(ctx context.Context) error {
	if s.record.Begun { // an interrupted start of this instance
		if err := s.terminate(ctx); err != nil {
			return fmt.Errorf("cleaning up after an earlier start: %w", err)
		}
		s.unit, s.hurried = s.spec.GenericService.Unit, false
	}
	u, err := s.fit(ctx)
	if err != nil {
		return err
	}
	_, _ = s.needsOtherPermit(ctx, u) // only its wait matters: the start reports a guard that still blocks it
	if err := s.claim(ctx, u); err != nil {
		return err
	}
	if err := s.prepareService(ctx); err != nil {
		return err
	}
	if err := s.takeCharge(ctx, u); err != nil {
		return err
	}
	if err := s.claimParts(ctx, u); err != nil {
		return err
	}
	// What failed before must not count against this start. A unit that is not loaded has nothing to forget.
	_ = s.units.ResetFailed(ctx, s.unit)
	return s.start(ctx)
}

// claim records the unit, and ends any copy of it that already runs.
func (s *subject) claim(ctx context.Context, u *systemd.Unit) error {
	inUse := u.Runs() || u.Job != 0
	owner, err := s.otherOwner(u)
	if err != nil {
		return err
	}
	if inUse && owner != "" {
		return fmt.Errorf("%s is already %s on this host, but this resource did not start it: it belongs to %s", s.unit, u.Active, owner)
	}
	found, err := s.recordOf(u)
	if err != nil {
		return err
	}
	if err := s.claimService(ctx, u, &found); err != nil {
		return err
	}
	earlier, err := s.dropInOwner()
	if err != nil {
		return err
	}
	return s.takeOver(ctx, found, inUse, earlier == thisResource)
}

// takeOver ends what runs of the unit, and records it. ours says that an earlier start of this resource has left its drop-in.
func (s *subject) takeOver(ctx context.Context, found record, inUse, ours bool) error {
	if inUse && !ours {
		if err := s.stopPredecessor(ctx); err != nil {
			return err
		}
	}
	if !ours {
		if err := s.stopServices(ctx, found); err != nil {
			return err
		}
	}
	s.record = found
	if err := s.inst.Save(s.record); err != nil {
		return err
	}
	if ours || inUse || s.isTrigger() { // it was ended while systemd did not answer, or its stop left something behind
		if _, err := s.end(ctx); err != nil {
			return fmt.Errorf("cleaning up after an earlier start: %w", err)
		}
	}
	return nil
}

// recordOf returns the record with which the unit can be killed.
func (s *subject) recordOf(u *systemd.Unit) (record, error) {
	mount, err := s.mount(s.inst.CgroupRoot)
	if err != nil {
		return record{}, fmt.Errorf("cannot determine the cgroup of %s: %w", s.unit, err)
	}
	return record{Begun: true, Unit: s.unit, Cgroup: cgroupOf(mount, u), DropIn: s.dropInPath()}, nil
}

// cgroupOf is where systemd keeps, or will keep, the unit's processes: a directory for each part of the slice's name (systemd.slice(5)).
func cgroupOf(mount string, u *systemd.Unit) string {
	if u.ControlGroup != "" {
		return filepath.Join(mount, u.ControlGroup)
	}
	dir, slice := mount, strings.TrimSuffix(u.Slice, ".slice")
	for i := range slice {
		if i > 0 && slice[i] == '-' {
			dir = filepath.Join(dir, slice[:i]+".slice")
		}
	}
	if slice != "" && slice != "-" {
		dir = filepath.Join(dir, slice+".slice")
	}
	return filepath.Join(dir, u.Name)
}

func (s *subject) start(ctx context.Context) error {
	if err := s.inst.MayStart(); err != nil {
		return fmt.Errorf("not starting %s: %w", s.unit, err)
	}
	if err := s.grantPermit(); err != nil {
		return err
	}
	goesOn := s.follow(ctx, "starts", func(u *systemd.Unit) time.Duration { return u.StartTimeout })
	result, err := s.units.Start(ctx, s.unit)
	goesOn()
	if err != nil {
		return err
	}
	u, err := s.units.Unit(ctx, s.unit)
	if err == nil && u.Active == "active" && (u.Type == "simple" || u.Type == "idle") {
		time.Sleep(settle)
		u, err = s.units.Unit(ctx, s.unit)
	}
	if err != nil {
		return err
	}
	if err := started(u, result); err != nil {
		return err
	}
	if err := s.awaitParts(ctx); err != nil {
		return err
	}
	running, err := s.recordOf(u)
	if err != nil {
		return err
	}
	s.noteState(u.State)
	s.record.Started, s.record.Cgroup = true, running.Cgroup
	return s.inst.Save(s.record)
}

// started judges a unit after its start.
func started(u *systemd.Unit, result string) error {
	switch {
	case serves(u.State) == nil:
		return nil
	case u.Active == "inactive" && !u.Condition && (u.Judged || u.Type != "oneshot"):
		return fmt.Errorf("%s was not started: a condition in its unit file is not met on this host (see systemctl status %s)", u.Name, u.Name)
	case u.Active == "inactive" && u.Type == "oneshot" && (u.Result == "success" || u.Result == ""):
		return fmt.Errorf("%s ran and exited, leaving nothing to monitor: set RemainAfterExit=yes, or use a GenericApplication with mode OneShot", u.Name)
	case result == "dependency":
		return fmt.Errorf("%s was not started: a unit that it requires has failed (systemctl list-dependencies %s)", u.Name, u.Name)
	}
	return fmt.Errorf("%s did not start: %s", u.Name, ended(u))
}

// ended says how a unit ended.
func ended(u *systemd.Unit) string {
	how := u.Active
	if u.Result != "" && u.Result != "success" {
		how += ", " + u.Result
	}
	if u.MainStatus != 0 {
		how += fmt.Sprintf(" (status %d)", u.MainStatus)
	}
	return "it is " + how
}

const (
	// progressInterval is well below the shortest pendingTimeout that makes sense.
	progressInterval = 5 * time.Second
	// lookPause keeps the looks at a unit that changes often from keeping systemd from its work.
	lookPause = 200 * time.Millisecond
)

// follow reports how a unit starts or stops, which renews the pending timeout: whenever the unit's state or its own word for it changes,
// and for as long as systemd itself lets it take, unless the resource has a timeout of its own.
func (s *subject) follow(ctx context.Context, what string, allowed func(*systemd.Unit) time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	changes, err := s.units.Changes(ctx, s.unit)
	if err != nil {
		return cancel // what is asked for next says so, too
	}
	go func() {
		ticker := time.NewTicker(min(progressInterval, cmp.Or(s.inst.PendingTimeout/3, progressInterval)))
		defer ticker.Stop()
		began, said := time.Now(), ""
		for {
			ticked := false
			select {
			case <-ctx.Done():
				return
			case <-changes:
			case <-ticker.C:
				ticked = true
			}
			u, err := s.units.Unit(ctx, s.unit)
			if err != nil {
				continue
			}
			now := fmt.Sprintf("%s %s: %s", s.unit, what, strings.TrimSpace(u.Sub+" "+u.StatusText))
			systemdWaits := allowed(u) == 0 || time.Since(began) < allowed(u)
			if now != said || ticked && s.spec.PendingTimeout == nil && systemdWaits {
				said = now
				s.inst.Report("%s", now)
			}
			_ = tick.Sleep(ctx, lookPause) // the next select sees the end of ctx
		}
	}()
	return cancel
}

// interface guards.
var (
	_ resourcetype.Type           = (*Type)(nil)
	_ resourcetype.Watcher        = (*Type)(nil)
	_ resourcetype.Checker        = (*Type)(nil)
	_ resourcetype.Resumer        = (*Type)(nil)
	_ resourcetype.Restarter      = (*Type)(nil)
	_ resourcetype.StrayFinder    = (*Type)(nil)
	_ resourcetype.StrayPreventer = (*Type)(nil)
	_ Units                       = (*systemd.Manager)(nil)
)
