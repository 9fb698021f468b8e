package typespec

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

var ipAddress = Type{
	Name: v1alpha1.TypeIPAddress, Field: "spec.ipAddress", UsesAddresses: true,
	Exclusive: "a virtual IP is active on one node at a time: put it into a group of mode Failover, or use a NetworkLoadBalancer to share it among nodes",
	isSet:     func(s *v1alpha1.ResourceSpec) bool { return s.IPAddress != nil },
	describe: func(s *v1alpha1.ResourceSpec, d *Description) {
		d.Summary = s.IPAddress.Address
		d.Network = s.IPAddress.Network
		d.VirtualIP, d.AddressField = s.IPAddress.Address, "spec.ipAddress.address"
		d.gate(version.Level2, "spec.ipAddress.tickleACKs", s.IPAddress.TickleACKs)
		d.gate(version.Level4, "spec.ipAddress.interface", s.IPAddress.Interface != "")
		routes := s.IPAddress.SourceRoutes
		d.gate(version.Level4, "spec.ipAddress.sourceRoutes.outgoingTo", routes != nil && routes.OutgoingTo != "")
	},
}
