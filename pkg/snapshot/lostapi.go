package snapshot

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// AwaitsIdentity reports whether the hosts belong to a cluster whose id the Cluster lacks, as after the loss of etcd. Until the Cluster
// has that id, the manager numbers no nodes and places no groups, and the agents ignore the API (O31).
func (o *Objects) AwaitsIdentity() bool {
	stored := o.Cluster != nil && o.Cluster.UID != "" // a manifest never has the id
	return stored && o.Cluster.Status.ClusterID == "" && slices.ContainsFunc(o.Nodes, func(n *v1alpha1.Node) bool {
		return n.Status.Agent != nil && n.Status.Agent.ClusterID != ""
	})
}

// RecoveryNeeded says why the manager cannot give the Cluster the hosts' id without disturbing them, or returns "" if it can. That
// requires a report from every host that may run groups, and objects for all that they run.
func (o *Objects) RecoveryNeeded() string {
	if _, busy := o.Cluster.Annotations[v1alpha1.RecoveringAnnotation]; busy {
		return "a recovery is in progress or was interrupted"
	}
	known := make(map[string]bool, len(o.Groups))
	for _, g := range o.Groups {
		known[g.Identity()] = true
	}
	reported := map[int32]bool{}
	for _, n := range o.Nodes {
		agent := n.Status.Agent
		if agent == nil || agent.ClusterID == "" {
			continue
		}
		reported[agent.NodeID] = true
		if n.Status.ID != 0 && agent.NodeID != 0 && n.Status.ID != agent.NodeID {
			return fmt.Sprintf("Node %s has id %d, but its host has id %d", n.Name, n.Status.ID, agent.NodeID)
		}
		if at := slices.IndexFunc(agent.Groups, func(g v1alpha1.AgentGroup) bool { return g.Epoch > 0 && !known[g.UID] }); at >= 0 {
			return fmt.Sprintf("%s runs the group %s/%s, whose original object is lost", n.Name, agent.Groups[at].Namespace, agent.Groups[at].Name)
		}
	}
	for _, id := range ExpectedHosts(o.Nodes) {
		if !reported[id] {
			return fmt.Sprintf("the host with node id %d has not reported", id)
		}
	}
	return ""
}

// ExpectedHosts returns the ids of the hosts that may run groups, by the agents' reports: the members of the published view, or all
// voters if there is none.
func ExpectedHosts(nodes []*v1alpha1.Node) []int32 {
	var ids []int32
	if view, _ := HighestView(nodes); view != nil {
		for _, m := range view.Members {
			ids = append(ids, m.ID)
		}
		return ids
	}
	for _, n := range nodes {
		if n.Status.Agent != nil {
			ids = append(ids, n.Status.Agent.Voters...)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
