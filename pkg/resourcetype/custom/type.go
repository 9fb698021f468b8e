// Package custom is the resource type Custom, whose actions an out-of-tree driver carries out (package driver).
//
// A resource has one cgroup with three children. "service" holds the action online and whatever it starts, and "offline" holds that
// action. Both actions outlive the agent. "actions" has a cgroup for each other action, which is killed when the action ends. Only
// "service" is ever frozen, so the agent never forks into a frozen cgroup.
package custom

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/driver"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
)

// Name is the type's name in Resource.spec.type.
const Name = string(v1alpha1.TypeCustom)

// Type is the resource type Custom.
type Type struct {
	dirs   []string
	vault  scripted.Vault
	survey survey
	// unchecked has, by UID, the time.Time since which a resource's health checks could not be run.
	unchecked sync.Map
}

// New returns the type, for the drivers of this host.
func New() *Type { return &Type{dirs: driver.Directories()} }

// Online has the driver start the resource, and returns when its thorough health check passes.
func (t *Type) Online(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if inst.Resumed && s.record.Started && s.check(ctx, driver.IsAlive) == nil {
		return s.job(driver.Online).Forget() // the previous agent was waiting only for the resource's probes
	}
	if proc.Detached(ctx) {
		return context.Cause(ctx)
	}
	if resumed := inst.Resumed && s.record.Begun && s.job(driver.Online).Started(); !resumed {
		if err := s.terminate(ctx); err != nil {
			return fmt.Errorf("cleaning up after an earlier start: %w", err)
		}
		err = s.prepare(ctx)
	}
	if err == nil {
		err = s.start(ctx)
	}
	if err == nil || proc.Detached(ctx) {
		return err
	}
	return errors.Join(err, s.terminate(context.WithoutCancel(ctx)))
}

// Resumes implements resourcetype.Resumer.
func (*Type) Resumes() {}

// prepare fills the record, and runs the checks that precede a start.
func (s *subject) prepare(ctx context.Context) error {
	call, err := inspection(s.dirs, s.spec.Custom)
	if err != nil {
		return err
	}
	call.Cgroup = s.actionCgroup()
	description, err := call.Inspect(ctx)
	if err != nil {
		return err
	}
	s.record = record{Cgroup: s.record.Cgroup, Driver: s.spec.Custom.Driver, Contained: description.Contained, Parameters: call.Parameters, Epoch: s.inst.Epoch}
	if s.record.Secrets, err = s.files().StoreSecrets(s.spec.Custom.SecretParameters); err != nil {
		return err
	}
	reply, err := s.run(ctx, driver.IsAlive, s.checkTimeout())
	switch {
	case err != nil:
		return err
	case reply.Result == driver.OK:
		return fmt.Errorf("driver %s reports that the resource is already running on this host, outside the cluster's control: "+
			"stop it, and disable its start at boot", s.record.Driver)
	case reply.Result == driver.Failed && !s.record.Contained:
		return s.succeed(ctx, driver.Terminate, s.terminateTimeout())
	}
	return nil
}

func (s *subject) start(ctx context.Context) error {
	s.record.Begun = true
	if err := s.inst.Save(s.record); err != nil {
		s.record.Begun = false
		return err
	}
	if err := s.inst.MayStart(); err != nil {
		return fmt.Errorf("not starting driver %s: %w", s.record.Driver, err)
	}
	if err := s.succeed(ctx, driver.Online, s.pendingTimeout()); err != nil {
		return err
	}
	if s.record.Contained && s.empty() {
		// Whatever it has started is outside the cgroup, where only the driver can stop it.
		return errors.Join(fmt.Errorf(`driver %s declares "contained yes", but online left no process running`, s.record.Driver),
			s.succeed(ctx, driver.Offline, s.pendingTimeout()))
	}
	s.inst.Report("checking the resource's health")
	if err := s.succeed(ctx, driver.IsAlive, s.checkTimeout()); err != nil {
		return err
	}
	s.record.Started = true
	if err := s.inst.Save(s.record); err != nil {
		return err
	}
	return s.job(driver.Online).Forget()
}

// Offline has the driver stop the resource, and kills what is left.
func (t *Type) Offline(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if s.job(driver.Online).Started() { // a start that an earlier agent left must not go on during the stop
		return s.terminate(ctx)
	}
	if !inst.Resumed {
		if err := s.job(driver.Offline).Kill(ctx); err != nil {
			return fmt.Errorf("ending an earlier stop of %s: %w", inst.Resource, err)
		}
	}
	if s.record.Begun {
		if err := s.succeed(ctx, driver.Offline, s.pendingTimeout()); err != nil {
			return err
		}
	}
	return s.release(ctx)
}

// Terminate kills the resource's processes. That stops a contained resource whatever state its driver is in. Any other resource
// counts as stopped only when its driver confirms it (O37).
func (t *Type) Terminate(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	return s.terminate(ctx)
}

func (s *subject) terminate(ctx context.Context) error {
	if s.record.Begun && !s.record.Contained {
		if err := s.cgroup().Kill(ctx); err != nil {
			return fmt.Errorf("killing %s: %w", s.inst.Resource, err)
		}
		if err := s.succeed(ctx, driver.Terminate, s.terminateTimeout()); err != nil {
			if reply, _ := s.run(ctx, driver.IsAlive, s.terminateTimeout()); reply.Result != driver.Stopped {
				return err
			}
		}
	}
	return s.release(ctx)
}

// release removes the processes, the cgroups and the private files, and records that nothing is left.
func (s *subject) release(ctx context.Context) error {
	if err := s.cgroup().Kill(ctx); err != nil {
		return fmt.Errorf("killing %s: %w", s.inst.Resource, err)
	}
	s.unchecked.Delete(s.inst.Resource.UID)
	secrets := s.record.Secrets
	if s.record.Begun {
		s.record = record{Cgroup: s.record.Cgroup}
		if err := s.inst.Save(s.record); err != nil {
			return err
		}
	}
	return s.files().Remove(secrets)
}

// FreezerPath implements resourcetype.Freezable. Freezing stops only a contained resource.
func (t *Type) FreezerPath(inst *resourcetype.Instance) (string, bool) {
	s, err := t.subject(inst)
	if err != nil {
		return "", false
	}
	return s.service().Path(), s.record.Contained
}

var (
	_ resourcetype.Type       = (*Type)(nil)
	_ resourcetype.Watcher    = (*Type)(nil)
	_ resourcetype.Checker    = (*Type)(nil)
	_ resourcetype.Freezable  = (*Type)(nil)
	_ resourcetype.Resumer    = (*Type)(nil)
	_ resourcetype.Maintainer = (*Type)(nil)
)
