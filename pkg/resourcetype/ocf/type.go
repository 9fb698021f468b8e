package ocf

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
)

// Name is the type's name in Resource.spec.type.
const Name = string(v1alpha1.TypeOCF)

// Type is the resource type OCF.
type Type struct {
	root  string
	known known
	vault scripted.Vault
	// memories has a *memory for each promotable resource, by UID.
	memories sync.Map
}

// New returns the type, for the agents of this host below ocf.DefaultRoot.
func New() *Type { return &Type{root: ocf.DefaultRoot} }

// record is what the run state keeps of an instance.
type record struct {
	// Begun is saved before the agent is asked to start anything, and taken back when it has stopped it.
	Begun  bool   `json:"begun,omitempty"`
	Cgroup string `json:"cgroup,omitempty"`
	// Parameters are those of the start: a stop has the same, whatever the spec says by now.
	Parameters map[string]string `json:"parameters,omitempty"`
	// Secrets are the names of the secret parameters of the start.
	Secrets []string `json:"secrets,omitempty"`
	// Mounts are the mount points of the paths among the parameters, as they were before the start.
	Mounts []string `json:"mounts,omitempty"`
	// Validated is true if validate-all succeeded before the start.
	Validated bool `json:"validated,omitempty"`
	// Agent is PROVIDER/AGENT of a promotable resource's instance, which outlives a change of the spec.
	Agent string `json:"agent,omitempty"`
}

// subject is an instance with all that is read from it.
type subject struct {
	inst   *resourcetype.Instance
	spec   v1alpha1.ResourceSpec
	agent  ocf.Agent
	record record
	cgroup *cgroup.Cgroup
	known  *known
	vault  *scripted.Vault
	// terminating lets the actions of a promotable resource overtake one that is running.
	terminating bool
	// objection is what validate-all has found. It only explains a failed start, because some agents reject what they can run.
	objection error
}

func (t *Type) subject(inst *resourcetype.Instance) (*subject, error) {
	s := &subject{inst: inst, known: &t.known, vault: &t.vault}
	if err := json.Unmarshal(inst.Spec, &s.spec); err != nil {
		return nil, fmt.Errorf("reading the spec of %s: %w", inst.Resource, err)
	}
	if s.spec.OCF == nil {
		return nil, fmt.Errorf("the spec of %s has no ocf", inst.Resource)
	}
	s.agent = ocf.Agent{Root: t.root, Provider: s.spec.OCF.Provider, Name: s.spec.OCF.Agent}
	if s.promotable() && inst.RunDir != "" {
		if err := s.useInstanceRecord(); err != nil {
			return nil, err
		}
	}
	if _, err := s.inst.LoadData(&s.record); err != nil {
		return nil, err
	}
	if provider, name, found := strings.Cut(s.record.Agent, "/"); found && s.record.Begun {
		s.agent.Provider, s.agent.Name = provider, name
	}
	if s.record.Cgroup == "" {
		if inst.CgroupRoot == "" || inst.Resource.UID == "" {
			return nil, fmt.Errorf("cannot determine the cgroup of %s: no cgroup root is configured", inst.Resource)
		}
		s.record.Cgroup = filepath.Join(inst.CgroupRoot, "ocf-"+filepath.Base(inst.Resource.UID))
	}
	s.cgroup = cgroup.At(s.record.Cgroup)
	return s, nil
}

// given are the spec's parameters.
func (s *subject) given() map[string]string {
	all := make(map[string]string, len(s.spec.OCF.Parameters))
	for _, p := range s.spec.OCF.Parameters {
		all[p.Name] = p.Value
	}
	return all
}

// Online has the agent start the resource, and returns when it says that it serves. What runs already and was not started here is refused:
// it is outside the cluster's rules, and may be on another node at the same time.
func (t *Type) Online(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if s.promotable() {
		return nil // Promote has done the work
	}
	resumed := inst.Resumed && s.record.Begun
	if !resumed || !s.job("start").Started() {
		if resumed && s.monitor(ctx) == nil {
			return nil // the previous agent was waiting only for the resource's probes
		}
		if err := t.begin(ctx, s); err != nil {
			return err
		}
	}
	err = s.start(ctx)
	if err == nil || proc.Detached(ctx) {
		return err
	}
	return errors.Join(err, s.objection, t.Terminate(context.WithoutCancel(ctx), inst))
}

// begin does what precedes the start action.
func (t *Type) begin(ctx context.Context, s *subject) error {
	if proc.Detached(ctx) {
		return context.Cause(ctx)
	}
	if s.record.Begun { // an interrupted start of this instance
		if err := t.Terminate(ctx, s.inst); err != nil {
			return fmt.Errorf("cleaning up after an earlier start: %w", err)
		}
	}
	if err := s.prepare(ctx); err != nil {
		return errors.Join(err, s.removePrivate())
	}
	s.record.Begun = true
	if err := s.inst.Save(s.record); err != nil {
		return errors.Join(err, s.removePrivate())
	}
	return nil
}

// prepare runs the checks that precede a start, and fills the record.
func (s *subject) prepare(ctx context.Context) error {
	meta, err := s.configure(ctx)
	if err != nil {
		return err
	}
	if err := s.notRunning(ctx); err != nil {
		return err
	}
	if s.record.Mounts, err = s.findMounts(ctx); err != nil {
		return err
	}
	if s.objection = s.validate(ctx, meta); s.objection != nil {
		s.inst.Log.Info("The OCF agent's validate-all failed; starting anyway", "resource", s.inst.Resource.String(), "reason", s.objection.Error())
	}
	return ctx.Err()
}

// configure checks the agent and its parameters, and begins a new record with them.
func (s *subject) configure(ctx context.Context) (*ocf.Metadata, error) {
	if _, err := ocf.Find(s.agent.Root, s.agent.Provider, s.agent.Name); err != nil {
		return nil, err
	}
	meta, err := s.usable(ctx)
	if err != nil {
		return nil, err
	}
	mistakes, warnings := s.checkParameters(meta)
	if len(mistakes) > 0 {
		return nil, errors.Join(mistakes...)
	}
	for _, w := range warnings {
		s.inst.Log.Info("An OCF parameter does not match its declared type; passing it on", "resource", s.inst.Resource.String(), "reason", w.Error())
	}
	s.record = record{Cgroup: s.cgroup.Path(), Parameters: s.given()}
	return meta, s.storeSecrets()
}

func (s *subject) alreadyRunning() error {
	return fmt.Errorf("%s reports that the resource is already running on this host, outside the cluster's control: stop it, and disable its start at boot", s.agent)
}

// notRunning asks the agent before the first start. What has half failed is stopped first.
func (s *subject) notRunning(ctx context.Context) error {
	timeout, _ := s.pending()
	err := s.run(ctx, ocf.Call{Action: "monitor", Timeout: timeout})
	failure, told := errors.AsType[*ocf.Error](err)
	switch {
	case running(err):
		return s.alreadyRunning()
	case told && failure.Code == ocf.NotRunning:
		return nil
	case told && (failure.Code == ocf.ErrGeneric || failure.Code == ocf.FailedPromoted):
		return s.run(ctx, ocf.Call{Action: "stop", Timeout: timeout})
	}
	return err
}

func (s *subject) start(ctx context.Context) error {
	timeout, done := s.allow(ctx, "start")
	defer done()
	if err := s.inst.MayStart(); err != nil {
		return fmt.Errorf("not starting %s: %w", s.agent, err)
	}
	if err := s.runAs(ctx, ocf.Call{Action: "start", Timeout: timeout}, s.job("start")); err != nil {
		return err
	}
	s.noteContained(s.populated())
	return s.job("start").Forget()
}

// Offline has the agent stop the resource, and kills what is left of it.
func (t *Type) Offline(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if s.promotable() {
		return nil // Demote follows
	}
	if s.job("start").Started() { // a start that an earlier agent left must not go on during the stop
		return t.Terminate(ctx, inst)
	}
	if !inst.Resumed {
		if err := s.job("stop").Kill(ctx); err != nil {
			return fmt.Errorf("ending an earlier stop of %s: %w", inst.Resource, err)
		}
	}
	if s.record.Begun {
		timeout, done := s.allow(ctx, "stop")
		err := s.stopped(ctx, s.runAs(ctx, ocf.Call{Action: "stop", Timeout: timeout}, s.job("stop")))
		done()
		if err != nil {
			return err
		}
	}
	return s.gone(ctx)
}

// Terminate kills what the agent has started, and has the agent put away the rest. A stop that hangs is ended, and it counts when the agent
// then says that nothing runs.
func (t *Type) Terminate(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if s.promotable() {
		return s.endPromotion(ctx)
	}
	if err := s.killProcesses(ctx); err != nil {
		return fmt.Errorf("killing %s: %w", inst.Resource, err)
	}
	if s.record.Begun {
		limited, cancel := context.WithTimeout(ctx, s.forcedStop())
		defer cancel()
		if err := s.stopped(ctx, s.run(limited, ocf.Call{Action: "stop", Timeout: s.forcedStop()})); err != nil {
			return err
		}
	}
	return s.gone(ctx)
}

// stopped judges the outcome of a stop: what the agent then says is not running has stopped. No other exit code of monitor
// means that.
func (s *subject) stopped(ctx context.Context, err error) error {
	if err == nil {
		return s.confirmStop(ctx)
	}
	limited, cancel := context.WithTimeout(ctx, longestAnswer)
	defer cancel()
	now := s.run(limited, ocf.Call{Action: "monitor", Timeout: longestAnswer})
	if failure, told := errors.AsType[*ocf.Error](now); told && failure.Code == ocf.NotRunning {
		return s.confirmStop(ctx)
	}
	return err
}

// gone removes the cgroup with what may be left in it, and notes that nothing is.
func (s *subject) gone(ctx context.Context) error {
	if err := s.killProcesses(ctx); err != nil {
		return fmt.Errorf("stopping %s: %w", s.inst.Resource, err)
	}
	if s.record.Begun {
		s.record.Begun = false
		if err := s.inst.Save(s.record); err != nil {
			return err
		}
	}
	return s.removePrivate()
}
