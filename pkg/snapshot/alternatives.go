package snapshot

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/lifecycle"
)

// NotApplicable reports whether the owner leaves the resource offline because it is an anyOf alternative that does not apply on
// that node. Such a resource does not count toward the state of its group.
func NotApplicable(r *v1alpha1.Resource) bool {
	return r.Status.State == v1alpha1.ResourceOffline && r.Status.Reason == string(lifecycle.ReasonNotApplicable)
}

// NotApplicableOn is NotApplicable for a member of a load-balanced group. m may be nil.
func NotApplicableOn(m *v1alpha1.ResourceMember) bool {
	return m != nil && m.State == v1alpha1.ResourceOffline && m.Reason == string(lifecycle.ReasonNotApplicable)
}

// Unsupported reports whether the node is known to lack the resource's software, image or network.
func Unsupported(r *v1alpha1.Resource, node *v1alpha1.Node) bool {
	agent := node.Status.Agent
	if agent != nil && hostLacks(agent, r) != "" {
		return true
	}
	if !typespec.TypeOf(&r.Spec).UsesAddresses {
		return false
	}
	d := typespec.Describe(&r.Spec)
	listed := slices.ContainsFunc(node.Spec.Addresses, func(a v1alpha1.NodeAddress) bool { return a.Network == d.Network })
	isolated := agent != nil && networkLoss(agent, d.Network) != connected
	return d.VirtualIP != "" && (!listed || isolated)
}

// imageIsOptional reports whether the container has an alternative that does not need its image. addLack then
// decides for each node.
func imageIsOptional(r *v1alpha1.Resource, resources []*v1alpha1.Resource) bool {
	return isAlternative(r, resources, func(other *v1alpha1.Resource) bool { return imageOf(other) != imageOf(r) })
}
