package assessment

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

// Facts are all that an assessment looks at: specs, and what agents say that does not change with every failover. Where groups are just now is
// none of it. Equal facts give equal reports.
type Facts struct {
	// objects have the specs that are in effect; refused says why changes are not. It is a pointer so that Facts stays comparable.
	objects *snapshot.Objects
	refused *[]validation.Finding
}

// FactsOf copies the facts out of the objects of a cluster, which are not changed.
func FactsOf(o *snapshot.Objects) *Facts {
	o, refused := inEffect(o)
	out := &snapshot.Objects{Name: o.Name}
	if o.Cluster != nil {
		out.Cluster = &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: o.Cluster.Name}, Spec: o.Cluster.Spec}
		out.Cluster.Status.FunctionalLevel = o.Cluster.Status.FunctionalLevel
	}
	if o.Quorum != nil {
		out.Quorum = &v1alpha1.QuorumConfig{ObjectMeta: metav1.ObjectMeta{Name: o.Quorum.Name}, Spec: o.Quorum.Spec}
	}
	for _, q := range o.OtherQuorums {
		out.OtherQuorums = append(out.OtherQuorums, &v1alpha1.QuorumConfig{ObjectMeta: metav1.ObjectMeta{Name: q.Name}, Spec: q.Spec})
	}
	view, kinds := o.View(), reservations(o.Nodes)
	for _, n := range o.Nodes {
		if n.DeletionTimestamp == nil {
			out.Nodes = append(out.Nodes, nodeFacts(n, view, kinds))
		}
	}
	for _, g := range o.Groups {
		// The core group follows from the Cluster's spec.
		if g.DeletionTimestamp == nil && !snapshot.IsCore(g, o.Name) {
			out.Groups = append(out.Groups, &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: g.Namespace, Name: g.Name}, Spec: g.Spec})
		}
	}
	for _, r := range o.Resources {
		if r.DeletionTimestamp == nil && !snapshot.IsCore(r, o.Name) {
			out.Resources = append(out.Resources, resourceFacts(r))
		}
	}
	out.Sort()
	return &Facts{objects: out, refused: &refused}
}

// resourceFacts leaves out the status, except for a warning about the resource's reservation.
func resourceFacts(r *v1alpha1.Resource) *v1alpha1.Resource {
	out := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: r.Name}, Spec: r.Spec}
	if snapshot.IsControlPlane(r) {
		out.Labels = map[string]string{snapshot.ControlPlaneLabel: r.Labels[snapshot.ControlPlaneLabel]}
	}
	out.Status.Message = reserveFailure(r)
	return out
}

// inEffect sets aside the changes that the manager has refused.
func inEffect(o *snapshot.Objects) (*snapshot.Objects, []validation.Finding) {
	if !slices.ContainsFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool {
		return meta.IsStatusConditionFalse(g.Status.Conditions, v1alpha1.ConditionAccepted)
	}) {
		return o, nil
	}
	resolution := validation.Resolve(o)
	return resolution.Objects(o), resolution.Refused()
}

// nodeFacts leaves out what an agent says of groups, views and times.
func nodeFacts(n *v1alpha1.Node, view *model.View, kinds map[string]v1alpha1.ReservationKind) *v1alpha1.Node {
	out := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: n.Name, Labels: n.Labels}, Spec: n.Spec}
	const disconnected = v1alpha1.NodeConditionAgentDisconnected
	if meta.IsStatusConditionTrue(n.Status.Conditions, disconnected) {
		out.Status.Conditions = []metav1.Condition{{Type: disconnected, Status: metav1.ConditionTrue}}
	}
	out.Status.ID, out.Status.State = n.Status.ID, v1alpha1.NodeState(snapshot.NodeState(n, view))
	agent := n.Status.Agent
	if agent == nil {
		return out
	}
	a := &v1alpha1.AgentStatus{
		Version: agent.Version, FunctionalLevel: agent.FunctionalLevel, LowestFunctionalLevel: agent.LowestFunctionalLevel,
		Guards: agent.Guards, Scheduling: agent.Scheduling, Host: agent.Host, HeartbeatKeys: agent.HeartbeatKeys,
		Peers: agent.Peers, Problems: agent.Problems, CanFence: agent.CanFence,
	}
	for _, i := range agent.Interfaces {
		i.ReachSince = nil
		a.Interfaces = append(a.Interfaces, i)
	}
	for _, d := range agent.Disks {
		a.Disks = append(a.Disks, v1alpha1.AgentDisk{
			Device: d.Device, Visible: d.Visible, Identity: d.Identity, Paths: d.Paths, Message: d.Message, Reservation: kinds[d.Device],
			QueuesForever: d.QueuesForever, Size: d.Size,
		})
	}
	for _, i := range agent.Images {
		a.Images = append(a.Images, v1alpha1.AgentImage{Name: i.Name, State: i.State})
	}
	out.Status.Agent = a
	return out
}

// reservations says of each disk how it keeps other hosts from writing, by the word of whoever has it: that is the disk's nature, and does not
// go with the one who says it.
func reservations(nodes []*v1alpha1.Node) map[string]v1alpha1.ReservationKind {
	kinds := map[string]v1alpha1.ReservationKind{}
	for _, n := range nodes {
		if n.Status.Agent == nil {
			continue
		}
		for _, d := range n.Status.Agent.Disks {
			if d.Reservation == v1alpha1.ReservationAdvisory || d.Reservation == v1alpha1.ReservationEnforced && kinds[d.Device] == "" {
				kinds[d.Device] = d.Reservation
			}
		}
	}
	return kinds
}

// Hash tells facts from others.
func (f *Facts) Hash() (string, error) {
	sum := sha256.New()
	if err := json.NewEncoder(sum).Encode(f.objects); err != nil {
		return "", fmt.Errorf("hashing the validation inputs: %w", err)
	}
	for _, refused := range ptr.Deref(f.refused, nil) {
		sum.Write([]byte(refused.Text()))
	}
	return hex.EncodeToString(sum.Sum(nil)[:8]), nil
}
