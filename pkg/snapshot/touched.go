package snapshot

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// Touched are the places of the groups about which something new is said since an earlier look at the cluster: by their own status, by that of a
// resource, or by an agent. It is false when more has changed, which may concern any group: what is wanted, what there is, who is in the view, where
// a group is. A cluster of thousands of groups changes one at a time most of the time, and then only that one needs to be looked at. Both are in
// order (Sort).
func Touched(before, after *Objects) ([]int, bool) {
	if !sameFrame(before, after) {
		return nil, false
	}
	touched := map[int]bool{}
	for i, g := range after.Groups {
		if sameVersion(before.Groups[i], g) {
			continue
		}
		if !staysWhereItIs(before.Groups[i], g) {
			return nil, false
		}
		touched[i] = true
	}
	for i, r := range after.Resources {
		if sameVersion(before.Resources[i], r) {
			continue
		}
		if needsValidation(before.Resources[i], r) {
			return nil, false
		}
		if at := after.place(GroupKeyOf(r)); at >= 0 {
			touched[at] = true
		}
	}
	uids := map[string]bool{}
	for i, n := range after.Nodes {
		if !reportsOnly(before.Nodes[i], n, uids) {
			return nil, false
		}
		after.touchInstances(before.Nodes[i].Status.Agent, n.Status.Agent, touched)
	}
	if len(uids) > 0 {
		for i, g := range after.Groups {
			if uids[g.Identity()] {
				touched[i] = true
				delete(uids, g.Identity())
			}
		}
	}
	places := make([]int, 0, len(touched))
	for i := range touched {
		places = append(places, i)
	}
	slices.Sort(places)
	return places, len(uids) == 0 // one that is gone may be what its namesake waits for
}

// touchInstances adds the groups of the instances that differ between two reports, which reportsOnly has accepted.
func (o *Objects) touchInstances(before, after *v1alpha1.AgentStatus, touched map[int]bool) {
	if before == after {
		return
	}
	for i := range after.Instances {
		if equality.Semantic.DeepEqual(&before.Instances[i], &after.Instances[i]) {
			continue
		}
		for _, r := range o.Resources {
			if r.Identity() != after.Instances[i].UID {
				continue
			}
			if at := o.place(GroupKeyOf(r)); at >= 0 {
				touched[at] = true
			}
		}
	}
}

// place is where the group is among the others; -1 when it is not there.
func (o *Objects) place(key model.GroupKey) int {
	at, there := find(o.Groups, key.Namespace, key.Name)
	if !there {
		return -1
	}
	return at
}

// Group returns the group of a key, or nil. The objects are in order (Sort).
func (o *Objects) Group(key model.GroupKey) *v1alpha1.ResourceGroup {
	if at := o.place(key); at >= 0 {
		return o.Groups[at]
	}
	return nil
}

// Resource returns the resource of a name, or nil. The objects are in order (Sort).
func (o *Objects) Resource(namespace, name string) *v1alpha1.Resource {
	at, there := find(o.Resources, namespace, name)
	if !there {
		return nil
	}
	return o.Resources[at]
}

// sameFrame says that what every group depends on is the same: the cluster, its quorum, and who reports.
func sameFrame(a, b *Objects) bool {
	return a.Cluster != nil && b.Cluster != nil && sameCluster(a.Cluster, b.Cluster) && a.Fresh == b.Fresh && a.Reporter == b.Reporter &&
		(a.Quorum == nil) == (b.Quorum == nil) && (a.Quorum == nil || sameVersion(a.Quorum, b.Quorum)) &&
		len(a.Nodes) == len(b.Nodes) && len(a.Groups) == len(b.Groups) && len(a.Resources) == len(b.Resources)
}

// sameCluster says that of the Cluster at most the sum of its groups and its conditions have changed: they only tell, and each group that fails changes
// them.
func sameCluster(a, b *v1alpha1.Cluster) bool {
	return sameVersion(a, b) || sameWish(a, b) && equality.Semantic.DeepEqual(untold(a), untold(b))
}

func untold(c *v1alpha1.Cluster) *v1alpha1.Cluster {
	out := &v1alpha1.Cluster{Status: c.Status}
	out.Labels, out.Annotations, out.Finalizers = c.Labels, c.Annotations, c.Finalizers
	out.Status.GroupsOnline, out.Status.Conditions = 0, nil
	return out
}

// sameVersion says that both are the same object in the same version.
func sameVersion(a, b metav1.Object) bool {
	return a == b || a.GetUID() == b.GetUID() && a.GetName() == b.GetName() && a.GetResourceVersion() != "" && a.GetResourceVersion() == b.GetResourceVersion()
}

// sameWish says that of an object at most the status has changed.
func sameWish(a, b metav1.Object) bool {
	return a.GetUID() == b.GetUID() && a.GetName() == b.GetName() && a.GetNamespace() == b.GetNamespace() && a.GetGeneration() == b.GetGeneration() &&
		a.GetGeneration() != 0 && a.GetDeletionTimestamp() == nil && b.GetDeletionTimestamp() == nil
}

// staysWhereItIs says that at most the group's own word of itself has changed: it takes the same room on the same nodes.
func staysWhereItIs(a, b *v1alpha1.ResourceGroup) bool {
	return sameWish(a, b) && a.Identity() == b.Identity() &&
		equality.Semantic.DeepEqual(a.Status.Assignment, b.Status.Assignment) && equality.Semantic.DeepEqual(a.Status.Members, b.Status.Members)
}

// reportsOnly says that of a Node nothing has changed but what its agent says of groups and backlogs, and adds the groups to uids.
func reportsOnly(before, n *v1alpha1.Node, uids map[string]bool) bool {
	if sameVersion(before, n) && before.Status.Agent == n.Status.Agent {
		return true
	}
	if !sameWish(before, n) || before.Status.Agent == nil || n.Status.Agent == nil {
		return false
	}
	a, b := bare(before), bare(n)
	if !equality.Semantic.DeepEqual(a, b) {
		return false
	}
	was := make(map[string]*v1alpha1.AgentGroup, len(before.Status.Agent.Groups))
	for i := range before.Status.Agent.Groups {
		was[before.Status.Agent.Groups[i].UID] = &before.Status.Agent.Groups[i]
	}
	for i := range n.Status.Agent.Groups {
		entry := &n.Status.Agent.Groups[i]
		if old := was[entry.UID]; old == nil || !equality.Semantic.DeepEqual(old, entry) {
			uids[entry.UID] = true
		}
		delete(was, entry.UID)
	}
	for uid := range was {
		uids[uid] = true
	}
	return true
}

// bare is the Node's labels, annotations, spec and status without what is said of groups and backlogs.
func bare(n *v1alpha1.Node) *v1alpha1.Node {
	agent := *WithoutBacklogs(n.Status.Agent)
	agent.Groups = nil
	out := &v1alpha1.Node{Spec: n.Spec, Status: n.Status}
	out.Labels, out.Annotations, out.Finalizers = n.Labels, n.Annotations, slices.Clone(n.Finalizers)
	out.Status.Agent = &agent
	return out
}

func needsValidation(before, after *v1alpha1.Resource) bool {
	return !sameWish(before, after) || !sameAccepted(before, after) || mayEndRefusal(before, after)
}
