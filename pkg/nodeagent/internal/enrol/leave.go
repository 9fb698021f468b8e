package enrol

import (
	"context"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// leaveIfDeleted leaves the view when the Node is being deleted, and its groups and its vote have gone to other nodes (R18).
func (e *Enroller) leaveIfDeleted(ctx context.Context, w *apicache.Reader, node *v1alpha1.Node) {
	s := e.cfg.Membership.Snapshot()
	if e.left || node.DeletionTimestamp == nil || !s.Acting || s.Pending || s.Settings.FunctionalLevel < version.Level3 {
		return
	}
	hasVote := s.Committed.HasVoter(s.Self.ID) || s.Tentative.HasVoter(s.Self.ID)
	if hasVote || !e.cfg.Workloads.Idle() {
		return
	}
	groups, err := w.Groups(e.cfg.Cluster)
	if err != nil || slices.ContainsFunc(groups, func(g *v1alpha1.ResourceGroup) bool { return snapshot.Holds(g, node.Name) }) {
		return
	}
	e.cfg.Log.Info("The Node is being deleted; leaving the cluster")
	e.left = e.cfg.Membership.Leave(ctx) == nil
}

// leaveIfEvicted keeps a host without a Node away from a witness that has the only vote (R18). The other nodes no longer hear this
// host, so they would have no quorum for as long as it held that witness.
func (e *Enroller) leaveIfEvicted(ctx context.Context, w *apicache.Reader) {
	s := e.cfg.Membership.Snapshot()
	if e.left || s.Settings == nil || !s.Settings.WitnessOnly || !w.Describes(s.Settings) {
		return
	}
	node, err := w.Node(e.cfg.NodeName)
	actsAlone := s.Acting && len(s.View.Members) == 1
	if err != nil || node != nil || !actsAlone {
		return
	}
	e.cfg.Log.Info("The Node was deleted; giving up the witness")
	e.left = e.cfg.Workloads.Fence(ctx, s.Settings.SelfFence) && e.cfg.Membership.Leave(ctx) == nil
}

// mustEnrolAgain reports whether the Node was created again with another id, or a restore has undone the deletion for which the
// host left.
func (e *Enroller) mustEnrolAgain(node *v1alpha1.Node) bool {
	s := e.Settings()
	if s == nil || node.Status.ID == 0 {
		return false
	}
	return s.Self != model.NodeID(node.Status.ID) || e.left && node.DeletionTimestamp == nil
}
