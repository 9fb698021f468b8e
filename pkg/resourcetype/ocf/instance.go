package ocf

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// local is this node's instance of a promotable resource, during one call of the type.
type local struct {
	*subject
	goal  resourcetype.Goal
	clone *crm.Clone
	// state is the shared state as last read.
	state *crm.State
	mem   *memory
}

// memory is what the agent remembers of an instance between calls. Losing it costs only an early monitor action and exchange.
type memory struct {
	// The fields up to mu belong to the calls that the agent makes one at a time.

	// monitored is when the last monitor action began, and seen are the members at that time.
	monitored time.Time
	seen      map[string]crm.Member
	// changed is when a monitor action last found other members than the one before.
	changed time.Time
	// failure is why the instance is not running. The next attempt is due at retryAt.
	failure error
	retryAt time.Time
	backoff time.Duration
	// crashedPromoted is true if the last monitor action returned ocf.FailedPromoted.
	crashedPromoted bool
	// inherited is the action that the previous agent began and that has succeeded, until another action changes the role.
	inherited string

	mu sync.Mutex
	// contacts are the last exchanges, by node.
	contacts map[string]contact
	// interrupt cancels a late notification.
	interrupt context.CancelFunc

	// serving is read-locked by Serve, so that StopInstance removes the files after the last request. retired refuses later ones.
	serving sync.RWMutex
	retired atomic.Bool
}

func (t *Type) memory(inst *resourcetype.Instance) *memory {
	mem, _ := t.memories.LoadOrStore(inst.Resource.UID, &memory{contacts: map[string]contact{}})
	return mem.(*memory)
}

func (t *Type) local(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) (*local, error) {
	s, err := t.subject(inst)
	if err != nil {
		return nil, err
	}
	if !s.promotable() {
		return nil, fmt.Errorf("the spec of %s has no ocf.promotable", inst.Resource)
	}
	meta, err := s.known.of(ctx, s.agent)
	if err != nil {
		return nil, err
	}
	i := &local{subject: s, goal: goal, mem: t.memory(inst), clone: &crm.Clone{
		Resource: s.name(), Agent: "ocf:" + s.agent.Provider + ":" + s.agent.Name, Self: inst.NodeName, Notify: meta.Has("notify"),
		StateDir: goal.StateDir,
	}}
	for _, p := range goal.Peers {
		i.clone.Nodes = append(i.clone.Nodes, crm.Node{Name: p.Name, ID: int(p.ID), InView: p.Up})
	}
	if _, listed := i.clone.Node(inst.NodeName); !listed { // no longer a possible owner
		i.clone.Nodes = append(i.clone.Nodes, crm.Node{Name: inst.NodeName, ID: int(inst.Node)})
	}
	if err := s.store().SetClone(i.clone); err != nil {
		return nil, err
	}
	return i, i.change(ctx, func(*crm.Member) {})
}

// change updates this node's Member, and rereads the state. It works after ctx has ended, because it records what has happened.
func (i *local) change(ctx context.Context, change func(*crm.Member)) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), longestAnswer)
	defer cancel()
	state, err := i.updateMember(ctx, i.clone, change)
	if err == nil {
		i.state = state
	}
	return err
}

func (i *local) reread() {
	if state, err := i.store().State(i.clone); err == nil {
		i.state = state
	}
}

func (i *local) setRole(ctx context.Context, role crm.Role) error {
	return i.change(ctx, func(m *crm.Member) {
		if m.Role = role; !role.Active() {
			m.Follows, m.Demoted = 0, false
		}
	})
}

func (i *local) self() crm.Member { return i.state.Members[i.clone.Self] }

func (i *local) score(node string) int32 { return i.state.Score(i.clone.Resource, node) }

// enrol checks the agent and fixes its parameters, before the instance's first action. It refuses a service that already runs
// outside the cgroup, unless adopt is true.
func (i *local) enrol(ctx context.Context, adopt bool) error {
	i.mem.retired.Store(false)
	if i.record.Begun {
		return nil
	}
	i.agent.Provider, i.agent.Name = i.spec.OCF.Provider, i.spec.OCF.Agent
	meta, err := i.configure(ctx)
	if err != nil {
		return err
	}
	// The redis agent makes the other instances follow a primary that it finds in a probe, so probe only if there is no other.
	err = i.runMonitor(ctx, i.goal.Primary == "")
	if codeOf(err) == noExitCode {
		return err
	}
	if !running(err) {
		// Nothing has been started outside the cgroup. The first monitor action that finds the service running corrects this.
		i.noteContained(true)
	} else if !i.populated() && !adopt {
		return i.alreadyRunning()
	}
	if i.record.Mounts, err = i.findMounts(ctx); err != nil {
		return err
	}
	if err := i.validate(ctx, meta); err != nil {
		return err
	}
	i.record.Begun, i.record.Agent = true, i.agent.String()
	return i.inst.Save(i.record)
}

// outdated reports whether the instance was started with another agent or other parameters than the spec has now.
func (i *local) outdated() bool {
	var secrets []string
	for _, p := range i.spec.OCF.SecretParameters {
		secrets = append(secrets, p.Name)
	}
	otherAgent := i.agent.Provider != i.spec.OCF.Provider || i.agent.Name != i.spec.OCF.Agent
	return i.record.Begun && (otherAgent || !maps.Equal(i.record.Parameters, i.given()) || !slices.Equal(i.record.Secrets, secrets))
}

// monitorInterval is the interval that the agent advises for the role, at most isAliveInterval.
func (i *local) monitorInterval(ctx context.Context) time.Duration {
	interval := cmp.Or(i.inst.IsAliveInterval, v1alpha1.DefaultIsAliveInterval)
	if meta, err := i.known.of(ctx, i.agent); err == nil {
		interval = min(interval, cmp.Or(meta.MonitorInterval(i.goal.Promoted), interval))
	}
	return interval
}

// runMonitor returns the outcome of a monitor action.
func (i *local) runMonitor(ctx context.Context, probe bool) error {
	call := ocf.Call{Action: "monitor", Timeout: i.checkTimeout(ctx)}
	if !probe {
		role := crm.Unpromoted
		if i.self().Role == crm.Promoted {
			role = crm.Promoted
		}
		call.Interval, call.Env = i.monitorInterval(ctx), []string{crm.MetaVariable("role", string(role))}
	}
	limited, cancel := context.WithTimeout(ctx, call.Timeout)
	defer cancel()
	began, members := time.Now(), i.state.Members
	err := i.run(limited, call)
	i.reread()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if !maps.Equal(members, i.mem.seen) {
		i.mem.changed = began
	}
	i.mem.monitored, i.mem.seen, i.mem.crashedPromoted = began, members, codeOf(err) == ocf.FailedPromoted
	return err
}

// observe returns the role that the agent reports, with the monitor action's error as detail. The role is "" if the action could not
// run. An action that times out is a failure of the instance.
func (i *local) observe(ctx context.Context) (role crm.Role, detail error) {
	err := i.runMonitor(ctx, false)
	if ctx.Err() != nil || codeOf(err) == noExitCode && !errors.Is(err, context.DeadlineExceeded) {
		return "", cmp.Or(err, ctx.Err())
	}
	return roleOf(err), err
}

// act runs an action that may start processes, in the instance's cgroup.
func (i *local) act(ctx context.Context, action string, t *crm.Transition, env ...string) error {
	if err := i.cgroup.Create(); err != nil {
		return err
	}
	dir, err := i.cgroup.Open()
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	timeout := i.actionTimeout(ctx, action)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	i.inst.GoesOn(ctx, "%s %s is still running", i.agent, action)
	defer i.reread()
	job := i.job(action)
	if job.Dir != "" {
		i.mem.inherited = ""
	}
	return i.runAs(ctx, ocf.Call{Action: action, Timeout: timeout, Cgroup: dir, Env: append(env, t.Environment(i.clone)...)}, job)
}

func (i *local) actionTimeout(ctx context.Context, action string) time.Duration {
	timeout, chosen := i.pending()
	switch {
	case chosen:
		return timeout
	case action == "notify":
		timeout = longestAnswer
	}
	return max(timeout, i.advised(ctx, action))
}
