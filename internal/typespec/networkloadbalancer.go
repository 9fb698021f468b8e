package typespec

import "github.com/quorate/quorate/api/v1alpha1"

var networkLoadBalancer = Type{
	Name: v1alpha1.TypeNetworkLoadBalancer, Field: "spec.networkLoadBalancer", UsesAddresses: true,
	isSet: func(s *v1alpha1.ResourceSpec) bool { return s.NetworkLoadBalancer != nil },
	describe: func(s *v1alpha1.ResourceSpec, d *Description) {
		d.Summary = s.NetworkLoadBalancer.ClusterIP
		d.Network = s.NetworkLoadBalancer.Network
		d.PortRules = s.NetworkLoadBalancer.PortRules
		if drain := s.NetworkLoadBalancer.DrainTimeout; drain != nil {
			d.DrainTimeout = drain.Duration
		}
		d.VirtualIP, d.AddressField = s.NetworkLoadBalancer.ClusterIP, "spec.networkLoadBalancer.clusterIP"
	},
}
