package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// ProblemUnfencedHost says that a lost host may still run resources, so that new ones wait (O66).
const ProblemUnfencedHost = "UnfencedHost"

// UnfencedObject returns the object of the problem UnfencedHost. It identifies a host even after its Node is deleted.
func UnfencedObject(host model.Owner) string {
	return fmt.Sprintf("%s/%d/%d", host.Node, host.ID, host.Generation)
}

// UnfencedHosts returns the lost hosts for which the Node's agent waits (O66).
func UnfencedHosts(n *v1alpha1.Node) []model.Owner {
	if n.Status.Agent == nil {
		return nil
	}
	var hosts []model.Owner
	for _, p := range n.Status.Agent.Problems {
		if p.Reason != ProblemUnfencedHost {
			continue
		}
		name, numbers, _ := strings.Cut(p.Object, "/")
		host := model.Owner{Node: name}
		if _, err := fmt.Sscanf(numbers, "%d/%d", &host.ID, &host.Generation); err == nil {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// reportedUnfenced reports whether a member of the view waits for the node.
func (o *Objects) reportedUnfenced(n *v1alpha1.Node, view *model.View) bool {
	isNode := func(host model.Owner) bool { return host.ID == model.NodeID(n.Status.ID) }
	return slices.ContainsFunc(o.Nodes, func(by *v1alpha1.Node) bool {
		return view.Has(model.NodeID(by.Status.ID)) && slices.ContainsFunc(UnfencedHosts(by), isNode)
	})
}

// UncoveredOn returns Uncovered for one host: it also knows the advisory disks, and whether the host guards addresses.
func (o *Objects) UncoveredOn(guardsAddresses bool) func([]*v1alpha1.Resource) []*v1alpha1.Resource {
	advisory := advisoryDisks(o.Nodes)
	return func(resources []*v1alpha1.Resource) []*v1alpha1.Resource {
		providers := make(map[string]*v1alpha1.Resource, len(resources))
		for _, r := range resources {
			if guardsAddresses || r.Spec.IPAddress == nil {
				providers[r.Name] = r
			}
		}
		return slices.DeleteFunc(slices.Clone(resources), func(r *v1alpha1.Resource) bool {
			return providers[r.Name] != nil && covered(r, providers, advisory, map[string]bool{})
		})
	}
}
