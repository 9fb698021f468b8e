package cluster

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// balancedGroup is the name of the cluster's group of mode LoadBalanced.
const balancedGroup = "everywhere"

// makeBalanced makes a group that runs on every node: two processes, one on the other.
func (c *Cluster) makeBalanced() {
	c.groups = append(c.groups, balancedGroup)
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: balancedGroup}}
	g.Spec = v1alpha1.ResourceGroupSpec{ClusterName: clusterName, Mode: v1alpha1.GroupModeLoadBalanced}
	c.create(g)
	c.specs[balancedGroup] = g.Spec.DeepCopy()
	process := v1alpha1.ResourceParameters{GenericApplication: &v1alpha1.GenericApplication{Command: []string{"/bin/app"}}}
	base := c.makeResource(balancedGroup, "base", v1alpha1.TypeGenericApplication, process)
	c.makeResource(balancedGroup, "app", v1alpha1.TypeGenericApplication, process, base)
}

// shared says that the instance is of a group that may be on many nodes: S1 says nothing of it.
func shared(inst *instance) bool { return inst.of == balancedGroup }

// ofNode is the key under which the epochs of a group are compared: those of different members are not.
func ofNode(inst *instance) string {
	if shared(inst) {
		return fmt.Sprintf("%s on %d", inst.group, inst.node.id)
	}
	return inst.group
}

// membersWritten checks what is written of a balanced group: epochs never fall on a node and are never used twice (S5), and nodes that
// are given the group are possible owners (S7).
func (k *checker) membersWritten(old, now *v1alpha1.ResourceGroup) {
	for _, m := range snapshot.Members(now) {
		before := model.GroupMember{}
		for _, o := range snapshot.Members(old) {
			if o.Node == m.Node {
				before = o
			}
		}
		if before.Epoch == m.Epoch {
			continue
		}
		if m.Epoch < before.Epoch {
			k.c.Fail("S5: the member %s of %s falls from epoch %d to %d", m.Node, now.Name, before.Epoch, m.Epoch)
		}
		k.c.Trace("api    %s on %s epoch %d view %v withdrawn %t (%s)", now.Name, m.Node, m.Epoch, m.View, m.Withdrawn, m.Reason)
		at, owner := epochKey(now.Identity(), m.Epoch), model.Member{ID: m.ID, Generation: m.Generation}
		if other, ok := k.owners[at]; ok && other != owner {
			k.c.Fail("S5: epoch %d of %s is given to %v after %v", m.Epoch, now.Name, owner, other)
		}
		k.owners[at] = owner
		k.noteOrigin(at, owner, true)
		if !m.Withdrawn {
			k.possible(now, m.Node)
		}
	}
}

// membersCommitted checks S5 for the members that a node takes over from the journal: no epoch has two owners.
func (k *checker) membersCommitted(g *v1alpha1.ResourceGroup) {
	for _, m := range snapshot.Members(g) {
		at, owner := epochKey(g.Identity(), m.Epoch), model.Member{ID: m.ID, Generation: m.Generation}
		if k.merelyCopied(at, owner) {
			continue
		}
		if other, ok := k.owners[at]; ok && other != owner {
			k.c.Fail("S5: epoch %d of %s is given to %v after %v, by the journal", m.Epoch, g.Name, owner, other)
		}
		k.owners[at] = owner
	}
}

// entriesWritten checks S5 for what agents say of a resource that they have at once.
func (k *checker) entriesWritten(old, now *v1alpha1.Resource) {
	for _, m := range now.Status.Members {
		if before := snapshot.OnNode(old, m.Node); before != nil && m.Epoch < before.Epoch {
			k.c.Fail("S5: the status of %s on %s falls from epoch %d to %d", now.Name, m.Node, before.Epoch, m.Epoch)
		}
	}
}

// settledEverywhere is L1 and S9 for a balanced group: it is online on every node that may have it, as the API says too, and on no other.
// A node in quarantine keeps it, and is not given it anew (A43).
func (k *checker) settledEverywhere(g *v1alpha1.ResourceGroup) string {
	resources := k.resources(g.Name)
	possible := snapshot.PossibleOwners(resources)
	var want, has []string
	for _, m := range snapshot.Members(g) {
		if m.Withdrawn && k.c.nodes[m.ID-1].evicted() {
			continue // the entry of a lost node stays for longer than a run
		}
		if m.Withdrawn {
			return fmt.Sprintf("%s is still withdrawn from %s at epoch %d (%s)", g.Name, m.Node, m.Epoch, m.Reason)
		}
		if a := k.c.nodes[m.ID-1].agent; a != nil && a.snapshot.Excluded {
			return fmt.Sprintf("%s is about to stop on %s, which is excluded", g.Name, m.Node)
		}
		has = append(has, m.Node)
	}
	for _, n := range k.c.nodes {
		object, _ := k.c.api.objects[ref{"Node", n.name}].(*v1alpha1.Node)
		quarantined := object != nil && object.Status.Quarantine != nil && object.Status.Quarantine.Until != nil
		if object != nil && (possible == nil || slices.Contains(possible, n.name)) && (!quarantined || slices.Contains(has, n.name)) {
			want = append(want, n.name)
		}
	}
	slices.Sort(want)
	slices.Sort(has)
	if !slices.Equal(want, has) {
		return fmt.Sprintf("%s is given to [%s], and may be on [%s]", g.Name, strings.Join(has, " "), strings.Join(want, " "))
	}
	for _, n := range k.c.nodes {
		for _, r := range resources {
			inst := n.instances[r.Identity()]
			switch wanted := slices.Contains(want, n.name); {
			case wanted && (inst == nil || inst.failed):
				return fmt.Sprintf("%s is not online on %s", r.Name, n.name)
			case !wanted && inst != nil:
				return fmt.Sprintf("%s is left on %s", r.Name, n.name)
			}
		}
	}
	if all := fmt.Sprintf("%d/%[1]d", len(want)); g.Status.State != v1alpha1.GroupOnline || g.Status.MembersOnline != all {
		return fmt.Sprintf("%s is online on %s, and its status says %s %s", g.Name, all, g.Status.State, g.Status.MembersOnline)
	}
	return ""
}
