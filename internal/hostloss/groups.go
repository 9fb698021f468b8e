package hostloss

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// group is a group that should run, with its resources that should.
type group struct {
	*v1alpha1.ResourceGroup
	objects    *snapshot.Objects
	resources  []*v1alpha1.Resource
	replicated []replicated
}

// replicated is a promotable resource with its instances.
type replicated struct {
	*v1alpha1.Resource
	set replication.Set
}

// groupsOf returns the groups that Quorate would start by itself. An operator who has stopped a group, or is working on it,
// does not expect it to lose data.
func groupsOf(o *snapshot.Objects) []*group {
	byGroup := o.ResourcesByGroup()
	cluster := replication.Of(o)

	var groups []*group
	for _, object := range o.Groups {
		inMaintenance := object.Spec.Maintenance || o.Cluster != nil && o.Cluster.Spec.Maintenance
		ready := meta.FindStatusCondition(object.Status.Conditions, v1alpha1.ConditionReady)
		startsByHand := ready != nil && ready.Reason == string(model.ReasonPriorityZero)
		if startsByHand || inMaintenance && !snapshot.IsControlPlane(object) {
			continue
		}

		var siblings []*v1alpha1.Resource
		for _, r := range byGroup[snapshot.Key(object)] {
			siblings = append(siblings, snapshot.InEffect(r))
		}

		g := &group{ResourceGroup: object, objects: o}
		for _, r := range siblings {
			if !replication.Wanted(object, r) {
				continue
			}
			g.resources = append(g.resources, r)
			if r.Spec.Promotable() {
				g.replicated = append(g.replicated, replicated{r, cluster.Instances(object, r, siblings)})
			}
		}
		if len(g.resources) > 0 {
			groups = append(groups, g)
		}
	}
	return groups
}

func (g *group) name() string { return snapshot.Key(g.ResourceGroup).String() }

// serves reports whether the group runs on a member of the current view. Its status alone may date from before the loss.
func (g *group) serves() bool {
	if g.Status.State != v1alpha1.GroupOnline && g.Status.State != v1alpha1.GroupPartialOnline {
		return false
	}
	if snapshot.Balanced(g.ResourceGroup) {
		return slices.ContainsFunc(g.Status.Members, func(m v1alpha1.GroupMember) bool {
			return m.State == v1alpha1.GroupOnline && g.inView(m.NodeID, m.Generation)
		})
	}

	a := g.Status.Assignment
	if a == nil || !g.inView(a.NodeID, a.Generation) {
		return false
	}

	// The new assignment can reach the API before the reports of its owner, which then still shows those of the lost host.
	return !slices.ContainsFunc(g.resources, func(r *v1alpha1.Resource) bool {
		outdated := r.Status.Node != "" && (r.Status.Node != a.Node || r.Status.Epoch != a.Epoch)
		return outdated || r.Status.State == v1alpha1.ResourceOnlinePending
	})
}

func (g *group) inView(id int32, generation int64) bool {
	current, member := g.objects.View().Generation(model.NodeID(id))
	return member && int64(current) == generation
}

// describe says where the group is, and what keeps it from running.
func (g *group) describe() string {
	text := autonomy.Where(g.ResourceGroup)
	for _, r := range g.resources {
		if r.Status.State != v1alpha1.ResourceOnline && r.Status.Node == g.Status.Owner && r.Status.Message != "" {
			return text + ": " + r.Name + ": " + r.Status.Message
		}
	}
	if ready := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady); ready != nil && ready.Message != "" {
		return text + ": " + ready.Message
	}
	return text
}

// choice is the node on which a group's promotable resources can get a primary.
type choice struct {
	// node is empty if there is none. forced says that not all of its instances are fit.
	node   string
	forced bool
	// wait says why a better node may still turn up.
	wait string
}

// choose prefers a node that loses nothing. It names none while a host that is not gone may have more data than the candidates.
func (p *plan) choose(g *group) choice {
	if len(g.replicated) == 0 {
		return choice{}
	}

	var candidates []*v1alpha1.ResourceInstance
	first := g.replicated[0].set
	for at := range first {
		switch node := first[at].Node; {
		case p.isGone(node):
		case g.all(node, func(_ replicated, i *v1alpha1.ResourceInstance) bool { return i.Fit }):
			return choice{node: node}
		case g.all(node, p.mayPromote):
			candidates = append(candidates, &first[at])
		}
	}

	for _, r := range g.replicated {
		if wait := p.awaited(r); wait != "" {
			return choice{wait: wait}
		}
	}
	if len(candidates) == 0 {
		return choice{}
	}
	return choice{node: slices.MaxFunc(candidates, compareData).Node, forced: true}
}

// all reports whether the node has an instance of each promotable resource, and all of them are good.
func (g *group) all(node string, good func(replicated, *v1alpha1.ResourceInstance) bool) bool {
	return !slices.ContainsFunc(g.replicated, func(r replicated) bool {
		i := r.set.On(node)
		return i == nil || !good(r, i)
	})
}

// mayPromote reports whether the loss of the gone hosts justifies the instance's promotion. It never justifies replacing a
// primary, or passing over a fit instance.
func (p *plan) mayPromote(r replicated, i *v1alpha1.ResourceInstance) bool {
	if i.Fit {
		return true
	}
	better := slices.ContainsFunc(r.set, func(other v1alpha1.ResourceInstance) bool { return other.Fit || other.Role == v1alpha1.RolePrimary })
	return !better && p.hasGoneInstance(r) && replication.Unusable(i) == ""
}

// awaited names an instance that is not gone and may have more data than the usable ones, or returns "".
func (p *plan) awaited(r replicated) string {
	for _, c := range r.set.Choices() {
		if c.Kind == replication.Wait && !p.isGone(c.Node) {
			return fmt.Sprintf("waiting for the instance of %s on %s, because %s; if that host is gone too, add it to --gone", r.Name, c.Node, c.Cost)
		}
	}
	for at := range r.set {
		i := &r.set[at]
		unreported := replication.Absent(i) && i.Reason != v1alpha1.NodeReasonDown
		if !p.isGone(i.Node) && !i.Empty && (unreported || i.Reason == v1alpha1.InstanceReasonNotReady) {
			return fmt.Sprintf("waiting for the instance of %s on %s: %s", r.Name, i.Node, i.Message)
		}
	}
	return ""
}

// compareData is positive if a has more of the acknowledged writes than b.
func compareData(a, b *v1alpha1.ResourceInstance) int {
	rank := func(i *v1alpha1.ResourceInstance) int {
		if i.Reason == v1alpha1.InstanceReasonDiverged {
			return 0
		}
		return 1
	}
	// An instance that has no such time was never dropped, or has never been in sync.
	inSyncUntil := func(i *v1alpha1.ResourceInstance) time.Time {
		if i.OutOfSyncSince == nil {
			return time.Time{}
		}
		return i.OutOfSyncSince.Time
	}
	inSync := func(i *v1alpha1.ResourceInstance) int {
		if i.InSync && !replication.LacksWrites(i) {
			return 1
		}
		return 0
	}
	return cmp.Or(
		cmp.Compare(rank(a), rank(b)),
		replication.ComparePositions(a.Position, b.Position),
		cmp.Compare(inSync(a), inSync(b)),
		inSyncUntil(a).Compare(inSyncUntil(b)),
		cmp.Compare(a.Score, b.Score),
	)
}
