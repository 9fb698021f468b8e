package ocf

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/neighbours"
	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

var _ resourcetype.StrayFinder = (*Type)(nil)

// stockProviders have agents that are written for Pacemaker's probes, so their monitor action describes only the host it runs on.
var stockProviders = []string{"heartbeat", "pacemaker"}

// FindStray implements resourcetype.StrayFinder: it probes as Pacemaker does.
//
// Stopping what is really the owner's copy would cause an outage, so the answer counts only if it is about this host. An agent that
// asks a shared file or a network address says "running" on every host. The first shows in its parameters. The second is ruled out
// by asking an unknown agent again, without a network.
func (t *Type) FindStray(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	s, err := t.subject(inst)
	if err != nil || s.promotable() { // an instance belongs on every node
		return "", err
	}
	probe := func() error { return s.outsideCall("monitor", s.checkTimeout(ctx)).Run(ctx) }
	if !running(probe()) {
		return "", ctx.Err()
	}
	if shared, err := scripted.NamesSharedPath(s.spec.OCF.Parameters); shared || err != nil {
		return "", err
	}
	if !slices.Contains(stockProviders, s.agent.Provider) && !running(proc.WithoutNetwork(probe)) {
		return "", ctx.Err()
	}
	meta, err := s.known.of(ctx, s.agent)
	if err != nil || s.runsAsNeighbour(meta) {
		return "", err
	}
	return fmt.Sprintf("%s reports that the resource is running", s.agent), nil
}

// runsAsNeighbour reports whether another resource runs here with the same agent, and the same values that identify its service.
func (s *subject) runsAsNeighbour(meta *ocf.Metadata) bool {
	var identifying []string
	for _, p := range meta.Parameters {
		if p.Unique || p.Required {
			identifying = append(identifying, p.Name)
		}
	}
	return neighbours.Any(s.inst, func(other *v1alpha1.ResourceSpec) bool {
		sameAgent := other.OCF != nil && other.OCF.Agent == s.agent.Name
		return sameAgent && scripted.SameValues(identifying, s.spec.OCF.Parameters, other.OCF.Parameters)
	})
}

// StopStray implements resourcetype.StrayFinder.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	s, err := t.subject(inst)
	if err != nil || s.promotable() {
		return err
	}
	timeout, _ := s.pending()
	call := s.outsideCall("stop", timeout)
	if call.Output, err = outlog.Open(outlog.Path(inst)); err == nil { // a full run directory must not prevent the stop
		defer call.Output.Close()
	}
	return call.Run(ctx)
}

// outsideCall is an action for a resource that is not started here. It has no secret parameters, and leaves no private files.
func (s *subject) outsideCall(action string, timeout time.Duration) *ocf.Call {
	return &ocf.Call{
		Agent: s.agent, Action: action, Instance: s.name(), Parameters: s.given(), Timeout: timeout, Env: s.inst.Environment(), EndWithCaller: true,
	}
}
