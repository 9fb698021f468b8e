package fencing

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/fenceplan"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// watchdogSlack is how long the record of a host with a watchdog outlasts twice its deadline. The monitor times the
// wait itself (O4), so this only has to be longer.
const watchdogSlack = 5 * time.Minute

// Unfenced records what the lost hosts may run, and returns those that block resources, with their settings (O66).
// off are the generations that Proofs has returned. Only the group reconciler calls it, before it starts anything.
func (f *Fencer) Unfenced(off []model.Member) (hosts []lifecycle.UnfencedHost, nodes []state.NodeSettings, err error) {
	w, s := f.cfg.Objects(), f.cfg.Snapshot()
	if w != nil && s.Acting && s.View != nil {
		err = f.trackLost(w, s, off)
	}
	var problems []v1alpha1.AgentProblem
	for _, h := range f.lostHosts() {
		if h.blocking() {
			hosts = append(hosts, h.UnfencedHost)
			nodes = append(nodes, h.Node)
		}
		if h.awaitsPower() {
			problems = append(problems, unfencedProblem(h.Owner))
		}
	}
	f.cfg.Problems.Set(snapshot.ProblemUnfencedHost, problems)
	return hosts, nodes, err
}

func unfencedProblem(host model.Owner) v1alpha1.AgentProblem {
	return v1alpha1.AgentProblem{
		Reason: snapshot.ProblemUnfencedHost, Object: snapshot.UnfencedObject(host),
		Message: fmt.Sprintf("%[1]s may still run resources, so these and all new resources wait until it is fenced; "+
			"if it is off, run `quorate-agent fence confirm --node %[1]s --generation last --reason TEXT`", host.Node),
	}
}

// lostHosts returns the records in order of node id. The caller must not change them.
func (f *Fencer) lostHosts() []lostHost {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.history.Lost
}

func (f *Fencer) trackLost(w *apicache.Reader, s *state.Snapshot, off []model.Member) error {
	o, err := f.hostObjects(w)
	if err != nil || o.Cluster == nil {
		return err
	}
	before := f.lostHosts()
	reported := reportedByPeers(o, s)
	absent := absentNodes(o, s, before, reported)
	if len(absent) > 0 {
		if err := f.addWorkloads(w, o); err != nil {
			return err
		}
	}
	var after []lostHost
	for _, id := range slices.Sorted(maps.Keys(absent)) {
		h, fresh := recordFor(absent[id], o, before, reported[id])
		if h.Stopped = h.Stopped || f.hasStopped(&h, s, off); h.Stopped {
			h.UnfencedHost = lifecycle.UnfencedHost{Owner: h.Owner}
		} else {
			// Later, a deleted group may be one that was safe and has failed over.
			h.examine(o, reported[id] == h.Owner || fresh && h.ranDeletedGroup(o), fresh)
		}
		after = append(after, h)
	}
	if !reflect.DeepEqual(before, after) {
		f.mu.Lock()
		f.history.Lost = after
		f.save()
		f.mu.Unlock()
		f.WakeUp()
	}
	return nil
}

// reportedByPeers returns the hosts for which other members wait. This agent may have been down when they were lost.
func reportedByPeers(o *snapshot.Objects, s *state.Snapshot) map[model.NodeID]model.Owner {
	reported := map[model.NodeID]model.Owner{}
	for _, n := range o.Nodes {
		if !state.IsLiveMember(s, model.NodeID(n.Status.ID)) {
			continue
		}
		for _, host := range snapshot.UnfencedHosts(n) {
			if host.Generation >= reported[host.ID].Generation {
				reported[host.ID] = host
			}
		}
	}
	return reported
}

// absentNodes returns the nodes outside the view that requireFencing applies to, or did when they were lost.
func absentNodes(
	o *snapshot.Objects, s *state.Snapshot, records []lostHost, reported map[model.NodeID]model.Owner,
) map[model.NodeID]state.NodeSettings {
	absent := map[model.NodeID]state.NodeSettings{}
	for id, host := range reported {
		absent[id] = state.NodeSettings{Name: host.Node, ID: id, OnlyPower: true}
	}
	for _, n := range s.Settings.Nodes {
		if n.OnlyPower || n.Watchdog > 0 && o.Cluster.Spec.RequireFencing {
			absent[n.ID] = n
		}
	}
	for _, h := range records {
		if _, listed := absent[h.Node.ID]; !listed && h.blocking() {
			absent[h.Node.ID] = h.Node
		}
	}
	maps.DeleteFunc(absent, func(id model.NodeID, _ state.NodeSettings) bool { return s.View.Has(id) })
	return absent
}

// recordFor returns the record of the node's last generation that was in a view, which has ended the earlier ones (O3).
func recordFor(n state.NodeSettings, o *snapshot.Objects, records []lostHost, reported model.Owner) (h lostHost, fresh bool) {
	generation := max(reported.Generation, ownerGenerations(o.Groups)[n.ID])
	if node := o.NodeByID(int32(n.ID)); node != nil {
		generation = max(generation, model.Generation(max(0, node.Status.Generation)))
	}
	for _, known := range records {
		if known.Owner.ID == n.ID && known.Owner.Generation >= generation {
			return known, false
		}
	}
	h.Node = n
	h.Owner = model.Owner{Node: n.Name, ID: n.ID, Generation: generation}
	return h, true
}

// hasStopped reports whether the host was switched off, has left cleanly, or was reset by its watchdog long ago.
func (f *Fencer) hasStopped(h *lostHost, s *state.Snapshot, off []model.Member) bool {
	covers := func(m model.Member) bool { return m.ID == h.Owner.ID && m.Generation >= h.Owner.Generation }
	p, _ := s.Peer(h.Owner.ID)
	left := (p.Left || p.Leaving) && p.Generation >= h.Owner.Generation
	if left || slices.ContainsFunc(off, covers) {
		return true
	}
	if f.view != s.View.ID {
		f.view = s.View.ID
		f.viewSince = f.cfg.Now()
	}
	deadline := h.Node.Watchdog + max(h.Node.SelfFence, s.Settings.SelfFence)
	return !h.Node.OnlyPower && f.cfg.Now().Sub(f.viewSince) > 2*deadline+watchdogSlack
}

// blockedGroups returns the groups that wait for a host's fencing although their assignments may not list it.
func (f *Fencer) blockedGroups(o *snapshot.Objects, s *state.Snapshot) []fenceplan.Group {
	var groups []fenceplan.Group
	for _, h := range f.lostHosts() {
		if !h.awaitsPower() {
			continue
		}
		host := model.Member{ID: h.Owner.ID, Generation: h.Owner.Generation}
		byGroup := o.ResourcesByGroup()
		blocked := func(r *v1alpha1.Resource) bool {
			_, exempt := h.Exempt[r.Identity()]
			edited := waitsForProof(r) && h.Blocks(r.Identity(), fingerprint(r, byGroup))
			return r.Spec.DesiredState != v1alpha1.DesiredOffline && (!exempt || edited)
		}
		for _, g := range o.Groups {
			if key := snapshot.Key(g); assignedIn(g, s) && slices.ContainsFunc(byGroup[key], blocked) {
				groups = append(groups, fenceplan.Group{
					Name: key.String(), NeedsFencing: true, Maintenance: g.Spec.Maintenance,
					Owner: s.Self, Unproven: []model.Member{host},
				})
			}
		}
	}
	return groups
}

// assignedIn reports whether a member of the view is to run the group.
func assignedIn(g *v1alpha1.ResourceGroup, s *state.Snapshot) bool {
	hasMember := slices.ContainsFunc(g.Status.Members, func(m v1alpha1.GroupMember) bool { return !m.Withdrawn })
	return hasMember || s.View.Has(snapshot.Assignment(g.Status.Assignment).ID)
}

// withAwaited adds the deleted nodes for which some agent still waits, so that their proofs stay until it has seen them.
func (f *Fencer) withAwaited(
	newest map[model.NodeID]model.Generation, nodes []*v1alpha1.Node,
) map[model.NodeID]model.Generation {
	var awaited []model.Owner
	for _, h := range f.lostHosts() {
		awaited = append(awaited, h.Owner)
	}
	for _, n := range nodes {
		awaited = append(awaited, snapshot.UnfencedHosts(n)...)
	}
	for _, host := range awaited {
		newest[host.ID] = max(newest[host.ID], host.Generation)
	}
	return newest
}
