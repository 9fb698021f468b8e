package enrolment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

// Input is what there is to go by.
type Input struct {
	// Label is the name of the label, such as v1alpha1.EnrolLabel; Name is that of the Cluster.
	Label, Name string
	// Cluster is nil when there is none of the name.
	Cluster *v1alpha1.Cluster
	// Nodes are those of all clusters; Hosts are all Kubernetes nodes that have the label, whatever its value.
	Nodes []v1alpha1.Node
	Hosts []corev1.Node
}

// Plan is what follows for one cluster.
type Plan struct {
	// Labelled counts the Kubernetes nodes whose label names the cluster.
	Labelled int
	// Make are the Nodes that are missing.
	Make []*v1alpha1.Node
	// Refused are the Kubernetes nodes that cannot have one.
	Refused []Refusal
	// Unlabelled are the Nodes that were made for a label which their Kubernetes node has no more. They stay.
	Unlabelled []*v1alpha1.Node
}

// Refusal says why a Kubernetes node does not become a Node.
type Refusal struct {
	Host *corev1.Node
	// Message says what is wrong and what to do.
	Message string
}

// Make plans. What it returns is ordered by name.
func Make(in *Input) *Plan {
	p, labelled := &Plan{}, map[string]bool{}
	hosts := slices.Clone(in.Hosts)
	slices.SortFunc(hosts, func(a, b corev1.Node) int { return cmp.Compare(a.Name, b.Name) })
	for i := range hosts {
		host := &hosts[i]
		if host.Labels[in.Label] != in.Name || host.DeletionTimestamp != nil {
			continue
		}
		labelled[host.Name] = true
		node, refusal := in.enrol(host)
		switch {
		case refusal != "":
			p.Refused = append(p.Refused, Refusal{Host: host, Message: refusal})
		case node != nil:
			p.Make = append(p.Make, node)
		}
	}
	p.Labelled = len(labelled)
	for i := range in.Nodes {
		n := &in.Nodes[i]
		if n.Spec.ClusterName == in.Name && n.Annotations[v1alpha1.EnrolledByAnnotation] != "" && !labelled[hostOf(n)] {
			p.Unlabelled = append(p.Unlabelled, n)
		}
	}
	slices.SortFunc(p.Unlabelled, func(a, b *v1alpha1.Node) int { return cmp.Compare(a.Name, b.Name) })
	return p
}

// hostOf is the name of a Node's Kubernetes node, if it is one.
func hostOf(n *v1alpha1.Node) string { return cmp.Or(n.Spec.HostName, n.Name) }

// enrol returns the Node that a Kubernetes node lacks, or why there can be none; neither when it has one.
func (in *Input) enrol(host *corev1.Node) (node *v1alpha1.Node, refusal string) {
	if in.Cluster == nil {
		return nil, fmt.Sprintf("there is no Cluster %q: create it, or correct the label %s", in.Name, in.Label)
	}
	at := slices.IndexFunc(in.Nodes, func(n v1alpha1.Node) bool { return n.Name == host.Name || hostOf(&n) == host.Name })
	if at >= 0 {
		there := &in.Nodes[at]
		if there.Spec.ClusterName == in.Name {
			return nil, ""
		}
		return nil, fmt.Sprintf(manual.Commands("it is already Node %s of Cluster %s: correct the label %s, or remove it from that cluster first (kubectl delete nodes.quorate.io/%s)"),
			there.Name, there.Spec.ClusterName, in.Label, there.Name)
	}
	if in.Cluster.DeletionTimestamp != nil {
		return nil, ""
	}
	name, refusal := in.nameFor(host.Name)
	if refusal != "" {
		return nil, refusal
	}
	hostName := ""
	if name != host.Name {
		hostName = host.Name
	}
	addresses, refusal := addressesOf(in.Cluster, host)
	if refusal != "" {
		return nil, refusal
	}
	label := in.Label + "=" + in.Name
	return &v1alpha1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{v1alpha1.EnrolledByAnnotation: label}},
		Spec: v1alpha1.NodeSpec{
			Description: "created for the label " + label + " of the Kubernetes node; removing the label does not delete it", ClusterName: in.Name, Addresses: addresses,
			HostName: hostName,
		},
	}, ""
}

// mostNamed bounds how many Kubernetes nodes a condition names.
const mostNamed = 5

// Condition is what the Cluster says about its labelled Kubernetes nodes; nil when there are none.
func (p *Plan) Condition() *metav1.Condition {
	if p.Labelled == 0 {
		return nil
	}
	c := &metav1.Condition{
		Type: v1alpha1.ClusterConditionNodesEnrolled, Status: metav1.ConditionTrue, Reason: v1alpha1.ClusterReasonEnrolled,
		Message: "every Kubernetes node with the label has a Node",
	}
	if len(p.Refused) == 0 {
		return c
	}
	var named []string
	for _, r := range p.Refused[:min(len(p.Refused), mostNamed)] {
		named = append(named, r.Host.Name+": "+r.Message)
	}
	if more := len(p.Refused) - len(named); more > 0 {
		named = append(named, fmt.Sprintf("and %d more", more))
	}
	c.Status, c.Reason, c.Message = metav1.ConditionFalse, v1alpha1.ClusterReasonNotEnrolled, strings.Join(named, "; ")
	return c
}
