package nodeagent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/fencing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/member"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/runstate"
)

// Operations of the agent's socket.
const (
	// OpQuorumStatus asks for a QuorumStatus; it takes Nothing.
	OpQuorumStatus = "quorum/status"
)

// Nothing is the request of an operation that needs none.
type Nothing struct{}

// QuorumStatus is how this node stands in its cluster's quorum at this moment, by its own clock.
type QuorumStatus struct {
	Node string `json:"node"`
	// View is empty while the node is in none.
	View    string   `json:"view,omitempty"`
	Members []string `json:"members,omitempty"`
	// ActingFor and KeepingFor are what is left of the two leases, rounded to milliseconds; empty when there is none (rule R7).
	ActingFor  string `json:"actingFor,omitempty"`
	KeepingFor string `json:"keepingFor,omitempty"`
	// Committed is the vote record in force, Tentative the one that is to follow it.
	Committed string `json:"committed"`
	Tentative string `json:"tentative,omitempty"`
	// Forced says that an operator forced the record, Prevented that this node forms no quorum of its own (A40, A41).
	Forced    bool `json:"forced,omitempty"`
	Prevented bool `json:"prevented,omitempty"`
	// StopsIn is set while quorum is lost and the stop waits for the challenge under way (R8).
	StopsIn string `json:"stopsIn,omitempty"`
	// FrozenFor is set while quorum is lost and the node waits for it to return: how long protected groups may stay frozen (R13).
	FrozenFor string `json:"frozenFor,omitempty"`
	// Witness is nil when none is configured.
	Witness *QuorumWitness `json:"witness,omitempty"`
	Peers   []QuorumVote   `json:"peers,omitempty"`
}

// QuorumWitness is the vote beside the nodes.
type QuorumWitness struct {
	Name string `json:"name"`
	// Holder is the node that holds it, as far as this node knows; empty when none does.
	Holder string `json:"holder,omitempty"`
	// HeldFor is how long this node's own hold still counts; empty when it is not the holder.
	HeldFor string `json:"heldFor,omitempty"`
	// Counts says that its vote counts in the view now, Trouble why this node does not reach it.
	Counts  bool   `json:"counts"`
	Trouble string `json:"trouble,omitempty"`
}

// QuorumVote is what another node contributes.
type QuorumVote struct {
	Node string `json:"node"`
	// State is Heard, Silent or Unknown.
	State string `json:"state"`
	// GrantFor is how long its promise to this node still counts; empty when it does not (rule R1).
	GrantFor string `json:"grantFor,omitempty"`
}

// serveSocket answers the commands of this host's operator. They need no API server. What fails here stops nothing.
func (a *agent) serveSocket(ctx context.Context) {
	server := localapi.NewServer(a.log.WithName("socket"))
	a.serveQuorum(server)
	a.serveHostCommands(server)
	localapi.Query(server, OpFenceStatus, func(context.Context, *Nothing) (*fencing.FenceStatus, error) { return a.fencer.Status(), nil })
	localapi.Act(server, OpFenceConfirm, a.fencer.Confirm)
	localapi.Act(server, OpClearForeign, a.clearer.Clear)
	for ctx.Err() == nil {
		err := server.Serve(ctx, a.opts.RunDir)
		if err == nil {
			return
		}
		a.log.Error(err, "Failed to serve the local socket; retrying")
		_ = tick.Sleep(ctx, 5*time.Second)
	}
}

// quorumStatus asks the membership loop itself: what others look at may be a moment old.
func (a *agent) quorumStatus(ctx context.Context, _ *Nothing) (*QuorumStatus, error) {
	status, settings, err := a.member.Status(ctx)
	if errors.Is(err, member.ErrNotEnrolled) {
		return nil, localapi.Refused("this host has not joined a cluster yet: see the Node's status.agent.problems, or the agent's log")
	}
	if err != nil {
		return nil, err
	}
	return quorumStatusOf(status, settings, runstate.BootTime()), nil
}

func quorumStatusOf(s *membership.Status, settings *state.Settings, now time.Duration) *QuorumStatus {
	out := &QuorumStatus{
		Node: settings.NodeName, ActingFor: left(s.ActingUntil, now), KeepingFor: left(s.KeepingUntil, now), Committed: s.Committed.String(),
	}
	if s.Tentative != nil {
		out.Tentative = s.Tentative.String()
	}
	out.Forced, out.Prevented = s.Committed != nil && s.Committed.Forced, s.Prevented
	out.FrozenFor = left(s.BlackoutUntil, now)
	if s.Suspended || s.Blackout {
		out.StopsIn = left(s.StopAt, now)
	}
	if w := s.Witness; w.ID != 0 {
		out.Witness = &QuorumWitness{
			Name: state.WitnessName(settings, w.ID), Holder: state.NodeName(settings, w.Holder), HeldFor: left(w.Until, now), Counts: w.Counts, Trouble: w.Trouble,
		}
	}
	if s.View != nil {
		out.View = s.View.ID.String()
		for _, m := range s.View.Members {
			out.Members = append(out.Members, fmt.Sprintf("%s (%s)", state.NodeName(settings, m.ID), m))
		}
	}
	for _, p := range s.Peers {
		vote := QuorumVote{Node: state.NodeName(settings, p.ID), State: "Heard", GrantFor: left(p.GrantUntil, now)}
		switch {
		case !p.Heard:
			vote.State = "Unknown"
		case p.Silent:
			vote.State = "Silent"
		}
		out.Peers = append(out.Peers, vote)
	}
	return out
}

// left is how long it is until then, "" when that is past.
func left(until, now time.Duration) string {
	if until <= now {
		return ""
	}
	return (until - now).Round(time.Millisecond).String()
}

// Operations about fencing.
const (
	// OpFenceConfirm takes a ConfirmOff and answers with what it was taken for.
	OpFenceConfirm = "fence/confirm"
	// OpFenceStatus takes Nothing and answers with a FenceStatus.
	OpFenceStatus = "fence/status"
)

// OpClearForeign takes a ClearForeign and answers with a v1alpha1.AgentClearing.
const OpClearForeign = "disk/clear-foreign-reservation"
