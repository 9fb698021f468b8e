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

// leaveIfEvicted leaves if the host has missed the deletion of its Node (R18). As a member it could answer no roll call. And alone with a
// witness that has the only vote, it would keep quorum from the other nodes, which no longer hear it.
func (e *Enroller) leaveIfEvicted(ctx context.Context, w *apicache.Reader) {
	s := e.cfg.Membership.Snapshot()
	if e.left || !s.Acting || s.Settings == nil || !w.Describes(s.Settings) || !e.evicted(w, s.Self.ID) {
		return
	}
	hasVote := s.Committed.HasVoter(s.Self.ID) || s.Tentative.HasVoter(s.Self.ID)
	// A pending journal is no reason to stay. Every member has its committed entries, and a reporter without a Node blocks the replay.
	superfluous := !hasVote && s.Settings.FunctionalLevel >= version.Level3
	usurps := s.Settings.WitnessOnly && len(s.View.Members) == 1
	if (superfluous || usurps) && e.cfg.Workloads.Fence(ctx, s.Settings.SelfFence) {
		e.cfg.Log.Info("The Node was deleted; leaving the cluster")
		e.left = e.cfg.Membership.Leave(ctx) == nil
	}
}

// evicted reports whether this host's Node was deleted and others stay. A snapshot from before the host joined lacks the Node too, and
// restoring it must stop nothing (S8).
func (e *Enroller) evicted(w *apicache.Reader, self model.NodeID) bool {
	cluster, err := w.Cluster(e.cfg.Cluster)
	if err != nil || cluster == nil || cluster.Status.LastNodeID < int32(self) {
		return false
	}
	nodes, err := w.Nodes()
	isOwn := func(n *v1alpha1.Node) bool { return n.Name == e.cfg.NodeName }
	stays := func(n *v1alpha1.Node) bool { return n.Spec.ClusterName == e.cfg.Cluster && n.DeletionTimestamp == nil }
	return err == nil && !slices.ContainsFunc(nodes, isOwn) && slices.ContainsFunc(nodes, stays)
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
