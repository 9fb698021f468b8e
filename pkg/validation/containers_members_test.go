package validation

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// bridgedMember returns a cluster whose balancer has a Bridged container on the nodes a and b, and that container.
func bridgedMember() (*snapshot.Objects, *v1alpha1.Resource) {
	o := good()
	spread(o, func(b *v1alpha1.NetworkLoadBalancer) { b.Containers = []string{"web"} })
	box(o, "web", v1alpha1.ContainerNetworkBridged, true)
	web := o.Resources[0]
	web.CreationTimestamp.Time = made.Add(time.Hour)
	web.Spec.PossibleOwners = []string{"a", "b"}
	web.Spec.Container.NodeAddresses = []v1alpha1.ContainerNodeAddress{
		{Node: "a", Address: "10.77.2.141/24"}, {Node: "b", Address: "10.77.2.142/24"},
	}
	return o, web
}

func TestBridgedMembers(t *testing.T) {
	o, _ := bridgedMember()
	wantFinding(t, o, "")
	second := func(address string) func(*snapshot.Objects, *v1alpha1.ResourceSpec) {
		return func(_ *snapshot.Objects, s *v1alpha1.ResourceSpec) { s.Container.NodeAddresses[1].Address = address }
	}
	for want, spoil := range map[string]func(*snapshot.Objects, *v1alpha1.ResourceSpec){
		"nodeAddresses: 10.77.2.101 is the address of Resource demo/shop-ip": second("10.77.2.101/24"),
		"nodeAddresses: 10.77.2.141 is the address of Resource demo/web":     second("10.77.2.141/24"),
		"10.77.9.1 on b, which is outside the balancer's subnet":             second("10.77.9.1/24"),
		"possibleOwners: the container can run only where it has an address": func(_ *snapshot.Objects, s *v1alpha1.ResourceSpec) {
			s.PossibleOwners = nil
		},
		"the possible owner b has no address": func(_ *snapshot.Objects, s *v1alpha1.ResourceSpec) {
			s.Container.NodeAddresses = s.Container.NodeAddresses[:1]
		},
		"nodeAddresses: group shop has mode Failover": func(_ *snapshot.Objects, s *v1alpha1.ResourceSpec) { s.GroupName = "shop" },
		"does not allow 10.77.2.200/32": func(o *snapshot.Objects, s *v1alpha1.ResourceSpec) {
			o.Cluster.Spec.AllowedResourceTypes[0].AddressRanges = []string{"10.77.2.0/25", "10.77.2.128/26"}
			s.Container.NodeAddresses[1].Address = "10.77.2.200/24"
		},
		"10.77.2.142 is a gateway": func(o *snapshot.Objects, _ *v1alpha1.ResourceSpec) {
			for i := range o.Cluster.Spec.Networks {
				o.Cluster.Spec.Networks[i].Gateways = []string{"10.77.2.142"}
			}
		},
	} {
		o, web := bridgedMember()
		spoil(o, &web.Spec)
		wantFinding(t, o, want)
	}
}
