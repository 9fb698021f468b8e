package fencing

import (
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/fenceplan"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// ConfirmOff is an operator's confirmation that a host is powered off.
type ConfirmOff struct {
	// Node is the name of the node.
	Node string `json:"node"`
	// Generation is the life that is over; 0 is the newest that is known.
	Generation uint64 `json:"generation,omitempty"`
	// Reason says how that is known. It is needed.
	Reason string `json:"reason"`
}

// FenceStatus is this host's view of power fencing.
type FenceStatus struct {
	// CanFence are the nodes whose power this host can cut, with the levels that it can use.
	CanFence []v1alpha1.AgentFenceTarget `json:"canFence,omitempty"`
	// Lost tells of every node that is missing from the view why it is fenced, or not. Empty while no node with fencing is missing.
	Lost          []fenceplan.Verdict          `json:"lost,omitempty"`
	Fencings      []v1alpha1.AgentFencing      `json:"fencings,omitempty"`
	Confirmations []v1alpha1.AgentConfirmation `json:"confirmations,omitempty"`
}

// Confirm records an operator's confirmation that a host is off. It covers exactly one generation of the node.
func (f *Fencer) Confirm(ctx context.Context, caller localapi.Caller, request *ConfirmOff) (*v1alpha1.AgentConfirmation, error) {
	s := f.cfg.Snapshot()
	reason := strings.TrimSpace(request.Reason)
	switch {
	case reason == "" || len(reason) > state.MaxProblemText:
		return nil, localapi.Invalid("reason: state how you know that the host is off, in 1 to %d bytes", state.MaxProblemText)
	case s.Settings == nil || !s.Acting || s.View == nil:
		return nil, localapi.Refused("this host has no quorum: confirm on a host that has (see quorate-agent quorum status)")
	}
	id := f.idOf(s, request.Node)
	switch {
	case id == 0:
		return nil, localapi.Invalid("node: the cluster has no node %q", request.Node)
	case id == s.Self.ID:
		return nil, localapi.Refused("%s is this host itself, so it is not off", request.Node)
	case s.View.Has(id):
		return nil, localapi.Refused("%s is a member of view %s, so it is alive", request.Node, s.View.ID)
	}
	newest, err := f.namedGeneration(s, id, request)
	if err != nil {
		return nil, err
	}
	if p, found := s.Peer(id); found && p.Heard && !p.Silent {
		return nil, localapi.Refused("this host still receives heartbeats from %s, so it is not off", request.Node)
	}
	now := metav1.NewMicroTime(f.cfg.Now().Truncate(time.Microsecond))
	c := v1alpha1.AgentConfirmation{
		Node: request.Node, NodeID: int32(id), Generation: int64(newest), By: state.Truncate(caller.User+" on "+f.cfg.NodeName, state.MaxProblemObject), Reason: reason, Time: &now,
	}
	f.mu.Lock()
	f.history.Confirmations[c.Node] = c
	f.save()
	f.mu.Unlock()
	f.cfg.OnChange()
	f.WakeUp()
	return &c, nil
}

// idOf returns a node's id, or 0. An unfenced host comes first, because its Node may have been deleted or replaced.
func (f *Fencer) idOf(s *state.Snapshot, name string) model.NodeID {
	for _, h := range f.lostHosts() {
		if h.Owner.Node == name && h.blocking() {
			return h.Owner.ID
		}
	}
	for _, n := range s.Settings.Nodes {
		if n.Name == name {
			return n.ID
		}
	}
	return 0
}

// namedGeneration is the life of a node that a confirmation speaks of: the newest that is known, which a generation in the request must be.
func (f *Fencer) namedGeneration(s *state.Snapshot, id model.NodeID, request *ConfirmOff) (model.Generation, error) {
	newest, err := f.newestGeneration(s, id)
	switch {
	case err != nil:
		return 0, err
	case request.Generation == 0 && newest == 0:
		return 0, localapi.Refused("this host knows no generation of %s: specify it (status.generation of its Node)", request.Node)
	case request.Generation != 0 && newest != 0 && request.Generation != uint64(newest):
		return 0, localapi.Refused("the newest known generation of %s is %d, not %d", request.Node, newest, request.Generation)
	case request.Generation != 0:
		newest = model.Generation(request.Generation)
	}
	return newest, nil
}

// newestGeneration is the newest generation of a node that is known here; 0 for none.
func (f *Fencer) newestGeneration(s *state.Snapshot, id model.NodeID) (model.Generation, error) {
	var nodes []*v1alpha1.Node
	var groups []*v1alpha1.ResourceGroup
	if w := f.cfg.Objects(); w != nil {
		var err error
		if nodes, err = w.Nodes(); err != nil {
			return 0, err
		}
		if groups, err = w.Groups(f.cfg.Cluster); err != nil {
			return 0, err
		}
	}
	newest := f.withAwaited(ownerGenerations(groups), nil)[id]
	for _, n := range nodes {
		if n.Spec.ClusterName == f.cfg.Cluster && n.Status.ID == int32(id) {
			newest = max(newest, model.Generation(max(0, n.Status.Generation)))
		}
	}
	if p, found := s.Peer(id); found {
		newest = max(newest, p.Generation)
	}
	return newest, nil
}

// Status returns this host's view of power fencing.
func (f *Fencer) Status() *FenceStatus {
	out := &FenceStatus{}
	out.CanFence, out.Fencings, out.Confirmations = f.Report()
	f.mu.Lock()
	out.Lost = slices.Clone(f.verdicts)
	f.mu.Unlock()
	return out
}
