package ocf

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// run has the agent carry out an action, with the parameters of the start and its output in the resource's log.
func (s *subject) run(ctx context.Context, c ocf.Call) error { return s.runAs(ctx, c, proc.Job{}) }

// runAs is run for an action that outlives the agent as the given job, unless that is the zero value.
func (s *subject) runAs(ctx context.Context, c ocf.Call, job proc.Job) error {
	var err error
	if c.Secrets, err = s.secrets(); err != nil {
		return err
	}
	c.LogPath = outlog.Path(s.inst)
	defer s.publishOutput()
	out, err := s.files().OpenOutput(len(c.Secrets) > 0)
	if err != nil {
		return err
	}
	defer func() { _ = out.Close() }()
	if c.Parameters = s.record.Parameters; c.Parameters == nil {
		c.Parameters = s.given()
	}
	c.Agent, c.Instance, c.Output = s.agent, s.name(), out
	c.Env = append(s.inst.Environment(), c.Env...)
	if s.promotable() {
		return s.runAsClone(ctx, &c, job)
	}
	if job.Dir != "" {
		return c.RunJob(ctx, job, nil)
	}
	return c.Run(ctx)
}

// monitor asks the agent whether the resource runs.
func (s *subject) monitor(ctx context.Context) error {
	timeout := s.checkTimeout(ctx)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	populated := s.populated()
	call := ocf.Call{Action: "monitor", Timeout: timeout, Interval: cmp.Or(s.inst.IsAliveInterval, v1alpha1.DefaultIsAliveInterval)}
	if s.promotable() {
		call.Env = []string{crm.MetaVariable("role", string(crm.Promoted))}
	}
	err := s.run(ctx, call)
	if !running(err) {
		return err
	}
	if !s.promotable() {
		s.noteContained(populated)
	} else if roleOf(err) != crm.Promoted {
		return s.unexpected(err)
	}
	return nil
}

// running reports whether the outcome of a monitor action means that the service is running.
func running(err error) bool {
	failure, told := errors.AsType[*ocf.Error](err)
	return err == nil || told && failure.Code.Running()
}

// LooksAlive sees whether what the agent has started runs; an agent that has started no process is asked.
func (t *Type) LooksAlive(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if s.populated() && (!s.promotable() || s.role() == crm.Promoted) {
		s.publishOutput()
		return nil
	}
	return s.monitor(ctx)
}

// IsAlive asks the agent. It keeps the log from growing for ever.
func (t *Type) IsAlive(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if err := outlog.Bound(outlog.Path(inst)); err != nil {
		inst.Log.Info("Failed to truncate the OCF agent's log", "resource", inst.Resource.String(), "reason", err.Error())
	}
	return s.monitor(ctx)
}

// Adopt takes over what the agent says is running.
func (t *Type) Adopt(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if !s.record.Begun {
		return errors.New("the resource was not started on this host")
	}
	if action := s.unfinished(); action != "" {
		return fmt.Errorf("%s %s has not finished", s.agent, action)
	}
	return s.monitor(ctx)
}

// Watch sees at once that a main process of the agent ends, and asks the agent what that means.
func (t *Type) Watch(ctx context.Context, inst *resourcetype.Instance) (<-chan error, error) {
	s, err := t.subject(inst)
	if err != nil {
		return nil, err
	}
	return scripted.Watch(ctx, s.cgroup, s.monitor), nil
}

// Check implements resourcetype.Checker: the agent must be installed on this host, and take the parameters.
func (t *Type) Check(ctx context.Context, spec json.RawMessage) []resourcetype.Problem {
	if spec == nil {
		return nil
	}
	s, err := t.subject(&resourcetype.Instance{Spec: spec, CgroupRoot: "/", Resource: resourcetype.Identity{UID: "none"}})
	if err != nil {
		return []resourcetype.Problem{{Reason: resourcetype.ReasonInvalidSpec, Message: err.Error()}}
	}
	if _, err := ocf.Find(t.root, s.agent.Provider, s.agent.Name); err != nil {
		reason := resourcetype.ReasonInvalidSpec
		if errors.Is(err, ocf.ErrNotFound) {
			reason = resourcetype.ReasonToolMissing
		}
		return []resourcetype.Problem{{Reason: reason, Object: s.agent.Path(), Message: err.Error()}}
	}
	meta, err := s.usable(ctx)
	if err != nil {
		return []resourcetype.Problem{{Reason: "AgentUnusable", Object: s.agent.Path(), Message: err.Error()}}
	}
	var found []resourcetype.Problem
	mistakes, _ := s.checkParameters(meta)
	for _, err := range mistakes {
		found = append(found, resourcetype.Problem{Reason: resourcetype.ReasonInvalidSpec, Object: s.agent.String(), Message: err.Error()})
	}
	return found
}

// interface guards.
var (
	_ resourcetype.Type       = (*Type)(nil)
	_ resourcetype.Watcher    = (*Type)(nil)
	_ resourcetype.Checker    = (*Type)(nil)
	_ resourcetype.Promotable = (*Type)(nil)
	_ resourcetype.Resumer    = (*Type)(nil)
)
