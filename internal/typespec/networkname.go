package typespec

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

var networkName = Type{
	Name: v1alpha1.TypeNetworkName, Field: "spec.networkName",
	Exclusive: "a network name resolves to one node's address: put the name and the address into a group of mode Failover",
	isSet:     func(s *v1alpha1.ResourceSpec) bool { return s.NetworkName != nil },
	describe: func(s *v1alpha1.ResourceSpec, d *Description) {
		d.Summary = s.NetworkName.Name
		dns := s.NetworkName.DNS
		d.gate(version.Level3, "spec.networkName.dns.kerberos", dns != nil && dns.Kerberos != nil)
	},
}
