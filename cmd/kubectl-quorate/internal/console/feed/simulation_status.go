package feed

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
	"github.com/quorate/quorate/pkg/version"
	"github.com/quorate/quorate/pkg/whatif"
)

// mostTrials bounds the failures that a validation tries out, in groups times nodes, as the manager does.
const mostTrials = 1000

// formed gives the Cluster the status that its first formation leaves. It changes the objects.
func formed(o *snapshot.Objects) *snapshot.Objects {
	st := &o.Cluster.Status
	st.ClusterID, st.FunctionalLevel = cmp.Or(st.ClusterID, "0000000000000001"), cmp.Or(st.FunctionalLevel, version.Level)
	st.Formation = &v1alpha1.Formation{Completed: true}
	return o
}

// reconciled is a world's objects with the statuses that the what-if engine leaves out: those of the Cluster and the
// QuorumConfig, and the manager's part of those of resources.
type reconciled struct {
	*snapshot.Objects
	notices []whatif.Notice
	orphans []overview.Finding

	// last is what was published before. Conditions keep their transition times from it.
	last *snapshot.Objects
	now  time.Time
}

func reconcile(o, last *snapshot.Objects, now time.Time) *reconciled {
	r := &reconciled{Objects: o, last: last, now: now}
	r.orphans = (&overview.Inventory{Clusters: []string{o.Name}, Groups: o.Groups, Resources: o.Resources}).Orphans()
	o.Resources = slices.DeleteFunc(o.Resources, func(res *v1alpha1.Resource) bool {
		return o.Group(snapshot.GroupKeyOf(res)) == nil && o.Group(snapshot.GroupKeyOf(snapshot.InEffect(res))) == nil
	})
	r.resources()
	r.balancers()
	r.cluster()
	if o.Quorum != nil {
		o.Quorum = o.Quorum.DeepCopy()
		if last.Quorum != nil {
			o.Quorum.Status = last.Quorum.Status
		}
		o.Quorum = derive.Quorum(o, now)
	}
	return r
}

func (r *reconciled) cluster() {
	c := r.Cluster.DeepCopy()
	if r.last.Cluster != nil {
		c.Status = r.last.Cluster.Status
	}
	before := c.Status
	r.Cluster = c
	c.Status = derive.Cluster(r.Objects, r.now).Status
	for _, n := range r.Nodes {
		c.Status.LastNodeID = max(c.Status.LastNodeID, n.Status.ID)
	}
	r.validate()
	for _, e := range slices.Concat(status.ClusterEvents(&before, &c.Status), status.ValidationEvents(before.Validation, c.Status.Validation)) {
		r.notices = append(r.notices, whatif.Notice{Event: e, Time: r.now, Kind: "Cluster", Object: c})
	}
}

// validate runs the checks of `validate -f` when the specs have changed. The checks of real hardware are left out.
func (r *reconciled) validate() {
	specs := *r.Objects
	specs.Nodes = make([]*v1alpha1.Node, len(r.Nodes))
	for i, n := range r.Nodes {
		specs.Nodes[i] = &v1alpha1.Node{ObjectMeta: n.ObjectMeta, Spec: n.Spec}
	}
	facts, st := assessment.FactsOf(&specs), &r.Cluster.Status
	hash, err := facts.Hash()
	if err == nil && st.Validation != nil && st.Validation.Facts == hash {
		return
	}
	report := assessment.Run(facts, assessment.Options{Planned: true, MostTrials: mostTrials})
	st.Validation = report.Record(r.now, hash, version.Version)
	condition := report.Condition()
	condition.ObservedGeneration, condition.LastTransitionTime = r.Cluster.Generation, metav1.NewTime(r.now.Truncate(time.Second))
	meta.SetStatusCondition(&st.Conditions, condition)
}

// resources derives the statuses of the resources. It starts from what was published before, as the manager does.
func (r *reconciled) resources() {
	published := index(r.last)
	before := make([]v1alpha1.ResourceStatus, len(r.Resources))
	for i, simulated := range r.Resources {
		if old, _ := published[idOf(simulated)].(*v1alpha1.Resource); old != nil && old.UID == simulated.UID {
			before[i] = old.Status
		}
		res := simulated.DeepCopy()
		res.Status.Conditions = before[i].Conditions
		if group := r.Group(snapshot.GroupKeyOf(res)); group != nil && snapshot.Balanced(group) {
			res.Status.State = before[i].State // without a view, the last sum stays
		}
		r.Resources[i] = res
	}

	r.Resources = derive.Resources(r.Objects, derive.Options{Now: r.now})
	for i, res := range r.Resources {
		if res.Status.State == before[i].State && res.Status.Node == "" {
			res.Status.LastTransitionTime = before[i].LastTransitionTime
		}
		for _, e := range status.InstanceEvents(before[i].Instances, res.Status.Instances) {
			r.notices = append(r.notices, whatif.Notice{Event: e, Time: r.now, Kind: "Resource", Object: res})
		}
	}
}

// balancers gives each member the share of the clients that the members would agree on.
func (r *reconciled) balancers() {
	for _, res := range r.Resources {
		if res.Spec.NetworkLoadBalancer == nil {
			continue
		}
		for _, m := range overview.BalancerOf(r.Objects, res).Members {
			i := slices.IndexFunc(res.Status.Members, func(reported v1alpha1.ResourceMember) bool { return reported.Node == m.Node })
			if i < 0 || m.State != string(v1alpha1.ResourceOnline) {
				continue
			}
			reported := &res.Status.Members[i]
			if reported.Balancer == nil {
				reported.Balancer = &v1alpha1.BalancerStatus{}
			}
			for _, share := range m.Shares {
				buckets := int32(share.WantedBuckets()) //nolint:gosec // 4096 at most
				reported.Balancer.Shares = append(reported.Balancer.Shares, v1alpha1.BalancerShare{Rule: share.Rule, Container: m.Container, Buckets: buckets})
			}
		}
	}
}
