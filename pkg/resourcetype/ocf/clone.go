package ocf

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/internal/crm/standin"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/runstate"
)

// This file has the parts of a promotable resource that need no Goal, and so also work in a monitor process and in the guardian.

const instanceRecord = "record.json"

func (s *subject) promotable() bool { return s.spec.OCF.Promotable != nil }

// name is the resource's name as the agent sees it.
func (s *subject) name() string { return s.inst.Resource.Namespace + "." + s.inst.Resource.Name }

func (s *subject) store() crm.Store {
	return crm.Store(filepath.Join(s.inst.RunDir, "ocf-clones", filepath.Base(s.inst.Resource.UID)))
}

// useInstanceRecord keeps the record in the store. The run state lasts only as long as the promoted role.
func (s *subject) useInstanceRecord() (err error) {
	inst := *s.inst
	s.inst = &inst
	inst.SaveData = func(v any) error {
		raw, err := json.Marshal(v)
		if err != nil {
			return err
		}
		return s.store().Save(instanceRecord, raw)
	}
	inst.Data, err = s.store().Load(instanceRecord)
	return err
}

// storedClone returns the description that the agent last stored. If that was deleted, it stores one with only this node.
func (s *subject) storedClone() (*crm.Clone, error) {
	c, err := s.store().Clone()
	if !errors.Is(err, fs.ErrNotExist) {
		return c, err
	}
	c = &crm.Clone{Resource: s.name(), Self: s.inst.NodeName, Nodes: []crm.Node{{Name: s.inst.NodeName, ID: int(s.inst.Node)}}, Notify: true}
	return c, s.store().SetClone(c)
}

// role returns the stored role of this node's instance, or "" if it is unknown.
func (s *subject) role() crm.Role {
	c, err := s.store().Clone()
	if err != nil {
		return ""
	}
	state, err := s.store().State(c)
	if err != nil {
		return ""
	}
	return state.Members[c.Self].Role
}

// updateMember changes this node's Member, and returns the new state.
func (s *subject) updateMember(ctx context.Context, c *crm.Clone, change func(*crm.Member)) (*crm.State, error) {
	boot, err := runstate.BootID()
	if err != nil {
		return nil, err
	}
	return s.store().Update(ctx, c, func(state *crm.State) error {
		m := state.Members[c.Self]
		if m.Boot != boot {
			m = crm.Member{Boot: boot, Role: crm.Stopped}
		}
		change(&m)
		state.SetMember(c.Self, m, time.Now())
		return nil
	})
}

// runAsClone runs an action with the clone's variables and the stand-in commands. As in Pacemaker, actions never overlap.
func (s *subject) runAsClone(ctx context.Context, call *ocf.Call, job proc.Job) error {
	if !s.terminating {
		unlock, err := s.store().Lock(ctx, "action")
		if err != nil {
			return fmt.Errorf("%s %s waited for another action: %w", s.agent, call.Action, err)
		}
		defer unlock()
		if action := s.unfinished(); action != "" && (action != call.Action || job.Dir == "") {
			return fmt.Errorf("%s %s cannot run yet: the previous agent's %s action has not finished", s.agent, call.Action, action)
		}
	}
	c, err := s.storedClone()
	if err != nil {
		return err
	}
	if job.Started() { // the stand-ins that it was started with still work
		return s.runCloneJob(ctx, call, job)
	}
	commands, err := standin.Install(s.store(), ocf.SearchPath)
	if err != nil {
		return err
	}
	call.Env = append(append(call.Env, c.Environment()...), commands...)
	if job.Dir != "" {
		return s.runCloneJob(ctx, call, job)
	}
	call.EndWithCaller = true  // the stand-ins end with this process
	populated := s.populated() // under the lock, so that no other action is in the cgroup
	err = call.Run(ctx)
	if call.Action == "monitor" && running(err) && !s.terminating {
		s.noteContained(populated)
	}
	return err
}

func (s *subject) runCloneJob(ctx context.Context, call *ocf.Call, job proc.Job) error {
	release := func() {}
	err := call.RunJob(ctx, job, func(cmd *proc.Command) {
		if !job.Started() {
			release = standin.Hold(s.store(), cmd)
		}
	})
	release()
	if errors.Is(err, proc.ErrDetached) {
		return err
	}
	_, _ = standin.Install(s.store(), ocf.SearchPath) // for what the action has left running; the next action tries again
	return cmp.Or(err, job.Forget())
}

// roleOf translates the outcome of a monitor action.
func roleOf(err error) crm.Role {
	switch code := codeOf(err); {
	case code == ocf.RunningPromoted || code == ocf.DegradedPromoted:
		return crm.Promoted
	case code.Running():
		return crm.Unpromoted
	case code == ocf.NotRunning:
		return crm.Stopped
	}
	return crm.Failed
}

// unexpected describes the outcome of a monitor action that did not find the wanted role.
func (s *subject) unexpected(outcome error) error {
	if outcome == nil {
		return fmt.Errorf("%s monitor reports that the resource is running in the unpromoted role", s.agent)
	}
	return outcome
}

// noExitCode stands for an action that did not start or was killed.
const noExitCode ocf.Code = -1

func codeOf(err error) ocf.Code {
	if err == nil {
		return ocf.Success
	}
	if failure, told := errors.AsType[*ocf.Error](err); told {
		return failure.Code
	}
	return noExitCode
}

// endPromotion kills an instance that may be promoted. One that is known to be unpromoted keeps running.
func (s *subject) endPromotion(ctx context.Context) error {
	if role := s.role(); role == crm.Unpromoted || role == crm.Stopped && !s.record.Begun && !s.populated() {
		return nil
	}
	return s.kill(ctx)
}

// kill ends the instance by force. A service in the cgroup is gone once that is killed, although the agent may then report a crash.
// A service outside it has ended only if the agent confirms that.
func (s *subject) kill(ctx context.Context) error {
	contained := s.contained()
	if err := s.killProcesses(ctx); err != nil {
		return fmt.Errorf("killing %s: %w", s.inst.Resource, err)
	}
	if s.record.Begun {
		s.terminating = true
		defer func() { s.terminating = false }()
		limited, cancel := context.WithTimeout(ctx, s.forcedStop())
		defer cancel()
		if !contained { // some agents refuse to stop a promoted instance
			half, cancel := context.WithTimeout(limited, s.forcedStop()/2)
			_ = s.run(half, ocf.Call{Action: "demote", Timeout: s.forcedStop() / 2}) // only the stop counts
			cancel()
		}
		err := s.run(limited, ocf.Call{Action: "stop", Timeout: s.forcedStop()})
		if !contained {
			if err := s.stopped(ctx, err); err != nil {
				return err
			}
		}
	}
	// The instance has ended. If that cannot be stored, the next monitor action finds it.
	if c, err := s.storedClone(); err == nil {
		_, _ = s.updateMember(ctx, c, func(m *crm.Member) { *m = crm.Member{Boot: m.Boot, Role: crm.Stopped} })
	}
	return nil
}
