package genericservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/observation"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/systemd"
)

// A trigger is a timer or a socket. systemd leaves its service running when it stops, so the resource controls both:
//
//  1. The record names the service's control groups before the trigger starts. A kill needs no answer from systemd.
//  2. The service's drop-in lets it start only while its permit exists, with or without a guard.
//  3. Every stop revokes that permit first, so a trigger that is still active starts nothing after the kill.

// timerSettings turns Persistent= off. Each host records only its own runs, so every move would repeat the last one.
// A timer that has elapsed for good must stay active, or it would count as failed.
const timerSettings = "[Timer]\nPersistent=no\nRemainAfterElapse=yes\n"

func (s *subject) isTrigger() bool { return typespec.IsTriggerUnit(s.unit) }

func isTemplate(name string) bool { return strings.HasSuffix(name, "@"+filepath.Ext(name)) }

// loadable returns the name by which systemd describes a service. It loads a template only as an instance.
func loadable(service string) string {
	return strings.Replace(service, "@.service", "@quorate.service", 1)
}

// serviceOf returns the service or template that a trigger starts, or "" if the cluster cannot control that unit.
func serviceOf(u *systemd.Unit) string {
	if u.Accept {
		prefix, _, _ := strings.Cut(strings.TrimSuffix(u.Name, ".socket"), "@")
		return prefix + "@.service"
	}
	if len(u.Triggers) != 1 || filepath.Ext(u.Triggers[0]) != ".service" || nameFits(u.Triggers[0]) != nil {
		return ""
	}
	return u.Triggers[0]
}

// instance returns one unit of a record's service. Its own record is never saved.
func (s *subject) instance(r record, name string) *subject {
	one := &subject{Type: s.Type, units: s.units, inst: s.inst, spec: s.spec, unit: name, triggered: r.Service}
	one.record = record{Cgroup: filepath.Join(r.Slice, name), DropIn: one.dropInPath()}
	return one
}

// service returns the record's service. It returns nil if there is none, or if another resource runs it.
func (s *subject) service(r record) *subject {
	if r.Service == "" {
		return nil
	}
	service := s.instance(r, loadable(r.Service))
	if owner, _ := service.dropInOwner(); owner == otherResource { // while that is unknown, the record's claim stands
		return nil
	}
	return service
}

// runningServices returns the units of a record's service that run or have a job.
func (s *subject) runningServices(ctx context.Context, r record) ([]string, error) {
	if s.service(r) == nil {
		return nil, nil
	}
	if isTemplate(r.Service) {
		return s.units.Instances(ctx, r.Service)
	}
	state, err := s.units.State(ctx, r.Service)
	if err != nil || !state.Runs() && state.Job == 0 {
		return nil, err
	}
	return []string{r.Service}, nil
}

func (s *subject) serviceFits(ctx context.Context, trigger *systemd.Unit) error {
	if !s.isTrigger() {
		return nil
	}
	name := loadable(serviceOf(trigger))
	if name == "" {
		return unfit(ReasonUnitUnfit, "%s starts %s, which Quorate cannot stop with the group: make it start a service",
			s.unit, strings.Join(trigger.Triggers, ", "))
	}
	u, err := s.units.Unit(ctx, name)
	if err != nil {
		return err
	}
	return cmp.Or(unitFits(name, u), programsInstalled(u))
}

// claimService adds a trigger's service to a record, unless that service has another owner.
func (s *subject) claimService(ctx context.Context, trigger *systemd.Unit, r *record) error {
	if r.Service = serviceOf(trigger); r.Service == "" {
		return nil
	}
	service := s.instance(*r, loadable(r.Service))
	u, err := s.units.Unit(ctx, service.unit)
	if err != nil {
		return err
	}
	owner, err := service.otherOwner(u)
	if err != nil {
		return err
	}
	if owner != "" {
		return fmt.Errorf("%s starts %s, which belongs to %s: keep only one of the two", s.unit, r.Service, owner)
	}
	found, err := service.recordOf(u)
	r.Slice = filepath.Dir(found.Cgroup)
	return err
}

func (s *subject) prepareService(ctx context.Context) error {
	service := s.service(s.record)
	if service == nil {
		return nil
	}
	_ = s.units.ResetFailed(ctx, service.unit) // a unit that is not loaded has nothing to forget
	return service.takeCharge(ctx, &systemd.Unit{})
}

// controlsService fails if the service's drop-in is gone, without which a kill would not keep it stopped.
func (s *subject) controlsService() error {
	owner, err := s.instance(s.record, loadable(s.record.Service)).dropInOwner()
	if err != nil {
		return observation.Unknown(err)
	}
	if owner != thisResource {
		return fmt.Errorf("the drop-in of %s, which %s starts, was removed, or replaced by another Resource",
			s.record.Service, s.unit)
	}
	return nil
}

// stopServices stops all units of a record's service gracefully and in parallel.
func (s *subject) stopServices(ctx context.Context, r record) error {
	names, err := s.runningServices(ctx, r)
	for _, name := range names {
		_ = s.units.Cancel(ctx, name) // the next loop repeats the request
	}
	for _, name := range names {
		one := s.instance(r, name)
		if failed := one.stop(ctx); failed != nil {
			// systemd may have unloaded an instance that has stopped.
			if state, unknown := s.units.State(ctx, name); unknown != nil || state.Runs() {
				return failed
			}
		}
	}
	return err
}

// killServices applies kill to the service's control groups, without systemd. The slice may also hold other units.
func (s *subject) killServices(ctx context.Context, kill func(context.Context, string) error) error {
	if s.service(s.record) == nil {
		return nil
	}
	entries, err := os.ReadDir(s.record.Slice)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		name := strings.TrimPrefix(entry.Name(), "_") // systemd escapes names such as memory.service
		prefix, _, isInstance := strings.Cut(name, "@")
		if name == s.record.Service || isInstance && prefix+"@"+filepath.Ext(name) == s.record.Service {
			err = errors.Join(err, kill(ctx, filepath.Join(s.record.Slice, entry.Name())))
		}
	}
	return err
}

// servicesLeft is left for the units of the service.
func (s *subject) servicesLeft(ctx context.Context) (what string, told bool, err error) {
	asked, cancel := s.questionContext(ctx)
	defer cancel()
	names, err := s.runningServices(asked, s.record)
	if err != nil {
		return "systemd is not responding: " + err.Error(), false, nil
	}
	for _, name := range names {
		if left, told, err := s.instance(s.record, name).left(ctx); err != nil || !told {
			return left, told, err
		}
		what = name + " has not stopped"
	}
	// With KillMode=process, a unit that has just stopped may have left processes behind.
	return what, true, s.killServices(ctx, killProcesses)
}

// findStrayService finds a service that runs although its trigger does not.
func (s *subject) findStrayService(ctx context.Context) (string, error) {
	u, err := s.units.Unit(ctx, s.unit)
	if err != nil {
		return "", err
	}
	names, err := s.runningServices(ctx, record{Service: serviceOf(u)})
	if len(names) == 0 {
		return "", err
	}
	return names[0] + " was started", nil
}
