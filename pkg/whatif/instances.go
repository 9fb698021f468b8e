package whatif

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/snapshot"
)

// replicaSet is the simulated replication of one promotable resource.
type replicaSet struct {
	copies map[string]replica
	// version, primary and forced are the replication record, besides each copy's InSync.
	version, primary string
	forced           *v1alpha1.ForcedPromotion
	// demoted is true if the last primary stopped cleanly. lost is true while it is down, and had not.
	demoted, lost bool
	// assumed is true if no node had reported an instance.
	assumed bool
}

// replica is one node's copy. It catches up at once whenever a primary runs, unless it is stuck.
type replica struct {
	v1alpha1.InstanceStatus
	stuck bool
}

func cloneReplicas(sets map[types.NamespacedName]*replicaSet) map[types.NamespacedName]*replicaSet {
	out := make(map[types.NamespacedName]*replicaSet, len(sets))
	for name, s := range sets {
		c := *s
		c.copies = maps.Clone(s.copies)
		out[name] = &c
	}
	return out
}

// trackReplicas starts to simulate the promotable resources that are new, from the nodes' reports if there are any.
func (w *World) trackReplicas() {
	maps.DeleteFunc(w.replicas, func(name types.NamespacedName, _ *replicaSet) bool {
		return w.objects.Resource(name.Namespace, name.Name) == nil
	})
	for i, r := range w.objects.Resources {
		if !r.Spec.Promotable() || w.replicas[named(r)] != nil {
			continue
		}
		if r.Identity() == "" {
			c := *r
			c.UID = types.UID("what-if-" + named(r).String())
			r, w.objects.Resources[i] = &c, &c
		}
		w.replicas[named(r)] = w.newReplicaSet(r)
	}
}

func (w *World) newReplicaSet(r *v1alpha1.Resource) *replicaSet {
	s := &replicaSet{copies: map[string]replica{}, version: replication.NoRecord}
	key := snapshot.GroupKeyOf(r)
	g, cluster := w.Group(key), replication.Cluster{Nodes: w.objects.Nodes, View: w.objects.LastView()}
	// In a running cluster, instances that should exist and are not reported are not assumed to be fit.
	expected := cluster.View != nil && replication.Wanted(g, r) && len(r.Status.Instances) > 0
	if !expected && !slices.ContainsFunc(w.objects.Nodes, func(n *v1alpha1.Node) bool { return replication.Reported(n, r) != nil }) {
		s.assumed = true
		for _, n := range w.objects.Nodes {
			s.copies[n.Name] = replica{InstanceStatus: v1alpha1.InstanceStatus{InSync: true, ManualFailover: manualFailover(r), RecordVersion: s.version}}
		}
		return s
	}
	reported := cluster.Instances(g, r, w.objects.ResourcesByGroup()[key])
	if record := reported.Record(); record != nil {
		s.version, s.primary, s.forced = record.RecordVersion, record.Primary, reported.LastForced()
		// Without its primary, an asynchronous replica is fit only after a clean demotion.
		s.demoted = reported.Primary() == nil && record.Fit && record.Node != record.Primary
	}
	for at := range reported {
		i := &reported[at]
		c := replica{InstanceStatus: i.InstanceStatus, stuck: !i.Fit && replication.Wanted(g, r)}
		if report := replication.Reported(w.objects.Node(i.Node), r); replication.Absent(i) {
			// When a node that is down returns, only data that it refuses to overwrite keeps it from catching up.
			if c.stuck = report != nil && !report.Fit && (report.DataID != "" || i.Reason != v1alpha1.NodeReasonDown); c.stuck {
				c.InstanceStatus = *report
			}
		}
		s.copies[i.Node] = c
	}
	return s
}

// manualFailover reports whether the spec asks for replication that is not synchronous.
func manualFailover(r *v1alpha1.Resource) bool {
	return r.Spec.OCF != nil && r.Spec.OCF.Promotable.Failover == v1alpha1.OCFFailoverManual
}

// Assumptions returns what the simulation takes for granted because the objects do not say it.
func (w *World) Assumptions() []string {
	var names, unstarted []string
	for name, s := range w.replicas {
		if !s.assumed {
			continue
		}
		names = append(names, name.String())
		if r := w.objects.Resource(name.Namespace, name.Name); r != nil && manualFailover(r) {
			unstarted = append(unstarted, name.String()+manual.Commands(" has failover: Manual, so its real first start waits for kubectl quorate promote"))
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	slices.Sort(unstarted)
	inSync := fmt.Sprintf("no node reports the instances of %s, so all replicas start in sync; the event %s changes that", strings.Join(names, ", "), OutOfSync)
	return append([]string{inSync}, unstarted...)
}

// replicate advances all promotable resources, and returns what each node reports about them.
func (w *World) replicate() map[string][]v1alpha1.AgentInstance {
	if len(w.replicas) == 0 {
		return nil
	}
	reports, byGroup := map[string][]v1alpha1.AgentInstance{}, w.objects.ResourcesByGroup()
	for _, r := range w.objects.Resources {
		s := w.replicas[named(r)]
		if s == nil {
			continue
		}
		g := w.Group(snapshot.GroupKeyOf(r))
		if !replication.Wanted(g, r) {
			continue
		}
		hosts := slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool {
			n := w.objects.Node(h.name)
			return n == nil || !snapshot.HasInstance(g, byGroup[snapshot.Key(g)], n)
		})
		s.discard(r)
		promoted := w.promotedOn(g, r)
		if promoted != "" {
			w.follow(s, r, promoted, hosts)
		}
		last := w.host(s.primary)
		up := last != nil && last.up
		s.demoted = promoted == "" && (s.demoted || up && r.Status.State == v1alpha1.ResourceOffline)
		s.lost = s.primary != "" && !up && !s.demoted
		for _, h := range hosts {
			reports[h.name] = append(reports[h.name], v1alpha1.AgentInstance{UID: r.Identity(), InstanceStatus: s.report(r, h.name, promoted)})
		}
	}
	return reports
}

// promotedOn returns the node on which the resource is online, or "".
func (w *World) promotedOn(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource) string {
	for _, h := range w.runners(g) {
		if state, epoch := stateOn(g, r, h); w.quorate && state == v1alpha1.ResourceOnline && epoch == g.Status.Assignment.Epoch {
			return h.name
		}
	}
	return ""
}

// follow does the work of a running primary: it records itself, drops the replicas that are down and adds those that have returned.
func (w *World) follow(s *replicaSet, r *v1alpha1.Resource, primary string, hosts []*host) {
	now := &metav1.Time{Time: w.now}
	if user, forced := s.forcedBy(r, primary); forced {
		s.forced = &v1alpha1.ForcedPromotion{Node: primary, User: user, Time: *now}
		s.diverge(primary, now)
	}
	changed := s.primary != primary
	for _, h := range hosts {
		c := s.copies[h.name]
		was := c.InSync
		switch {
		case h.name == primary, h.up && !c.stuck:
			c = replica{InstanceStatus: v1alpha1.InstanceStatus{InSync: true, Score: c.Score, ManualFailover: c.ManualFailover || manualFailover(r)}}
		case c.InSync && !h.up:
			c.InSync, c.OutOfSyncSince = false, now
		}
		s.copies[h.name], changed = c, changed || was != c.InSync
	}
	if changed {
		s.version, s.primary = nextVersion(s.version), primary
	}
	for _, h := range hosts {
		if c := s.copies[h.name]; h.up {
			c.RecordVersion, c.Primary, c.LastForced = s.version, s.primary, s.forced
			s.copies[h.name] = c
		}
	}
}

func nextVersion(version string) string {
	version, _, _ = strings.Cut(version, "-")
	at := strings.LastIndex(version, ".")
	n, err := strconv.ParseUint(version[at+1:], 10, 64)
	if err != nil {
		return "1.1"
	}
	return version[:at+1] + strconv.FormatUint(n+1, 10)
}

// forcedBy returns who has requested the promotion of the node, if that request applies to the node's record.
func (s *replicaSet) forcedBy(r *v1alpha1.Resource, node string) (user string, forced bool) {
	return strings.CutPrefix(r.Annotations[v1alpha1.ForcePromotionAnnotation], node+"/"+s.copies[node].RecordVersion+"/")
}

// diverge follows a forced promotion: the copies that had every write keep them, and the others follow the new primary.
func (s *replicaSet) diverge(primary string, now *metav1.Time) {
	former := s.primary
	s.primary = ""
	for node, c := range s.copies {
		if node != primary && c.InSync && (!c.ManualFailover || node == former) {
			c.InSync, c.Fit, c.OutOfSyncSince, c.Role, c.DataID = false, false, now, v1alpha1.RoleStopped, "simulated-"+s.version
			c.Reason, c.Message = v1alpha1.InstanceReasonDiverged, "it has writes that the forced primary lacks, and keeps them"
		}
		c.stuck = c.DataID != ""
		s.copies[node] = c
	}
}

// discard carries out a request to discard a copy.
func (s *replicaSet) discard(r *v1alpha1.Resource) {
	node, id, _ := strings.Cut(r.Annotations[v1alpha1.DiscardDataAnnotation], "/")
	if c := s.copies[node]; id != "" && c.DataID == id {
		s.copies[node] = replica{InstanceStatus: v1alpha1.InstanceStatus{Empty: true, RecordVersion: c.RecordVersion, Primary: c.Primary}}
	}
}

// report is what a node says about its copy. promoted is the node on which the resource is online, or "".
func (s *replicaSet) report(r *v1alpha1.Resource, node, promoted string) v1alpha1.InstanceStatus {
	c := s.copies[node]
	st := c.InstanceStatus
	if !c.stuck {
		st.Role, st.Fit, st.Reason, st.Message = v1alpha1.RoleReplica, c.InSync || c.Empty && s.version == replication.NoRecord, "", ""
		st.RecordVersion = cmp.Or(st.RecordVersion, replication.NoRecord)
		switch {
		case !st.Fit:
			st.Reason, st.Message = v1alpha1.InstanceReasonOutOfSync, "it may lack acknowledged writes"
		case st.ManualFailover && s.lost && node != s.primary:
			st.Fit, st.Reason, st.Message = false, v1alpha1.InstanceReasonOutOfSync, "it may lack the latest writes, because replication is not synchronous"
		}
	}
	if _, forced := s.forcedBy(r, node); forced {
		st.Fit, st.Reason, st.Message = true, "", ""
	}
	if node == promoted {
		st.Role = v1alpha1.RolePrimary
	}
	return st
}

// mayStart reports whether the host's agent would bring the resource online.
func (w *World) mayStart(r *v1alpha1.Resource, h *host) bool {
	s := w.replicas[named(r)]
	return s == nil || s.report(r, h.name, "").Fit
}

// setSync cuts or restores the replication to one node.
func (w *World) setSync(e Event) error {
	name, node := types.NamespacedName{Namespace: e.Namespace, Name: e.Name}, e.Nodes[0]
	s, r := w.replicas[name], w.objects.Resource(e.Namespace, e.Name)
	if s == nil || r == nil || replication.Reported(w.objects.Node(node), r) == nil {
		return fmt.Errorf("%s has no instance of %s", node, name)
	}
	c, promoted := s.copies[node], ""
	if g := w.Group(snapshot.GroupKeyOf(r)); g != nil {
		promoted = w.promotedOn(g, r)
	}
	switch {
	case promoted == "":
		return fmt.Errorf("%s has no primary to replicate from", name)
	case promoted == node:
		return fmt.Errorf("%s is the primary of %s: name a replica", node, name)
	case e.Kind == InSync:
		c.stuck = false
	case !c.stuck:
		c.stuck, c.Fit, c.InSync, c.Role = true, false, false, v1alpha1.RoleReplica
		c.OutOfSyncSince = cmp.Or(c.OutOfSyncSince, &metav1.Time{Time: w.now})
		c.Reason, c.Message = v1alpha1.InstanceReasonOutOfSync, "the primary has acknowledged writes without it"
		s.version = nextVersion(s.version)
	}
	s.copies[node] = c
	return nil
}

func promotableNames(o *snapshot.Objects) []string {
	return objectNames(&snapshot.Objects{Resources: replication.Promotable(o.Resources)}, "Resource")
}
