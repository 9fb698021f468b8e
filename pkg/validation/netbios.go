package validation

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/snapshot"
)

// netBIOSNames wants one usable network name for each SMB server with NetBIOS.
func (s *scope) netBIOSNames() []Finding {
	const field = "spec.fileShare.smb.netBIOS"
	var found []Finding
	enabled, namesOf := map[string]bool{}, map[string][]string{}
	for _, r := range s.byClaim(s.Resources, serverOf) {
		if r.Spec.FileShare.Protocol != v1alpha1.ShareSMB || s.refused[nameOf(r)] {
			continue
		}
		server := serverOf(r)
		asks := smbconf.Options(r.Spec.FileShare).NetBIOS != nil
		hasNetBIOS := asks || enabled[server]
		name, names := snapshot.NetworkNameOf(r, s.resources[snapshot.GroupKeyOf(r)]), namesOf[server]
		if name != "" && !slices.Contains(names, name) {
			names = append(slices.Clone(names), name)
		}
		switch err := smbconf.CheckNetBIOSName(name); {
		case asks && name == "":
			found = append(found, aboutResource(r, field, s.lacking(r), err.Error()))
		case asks && err != nil:
			found = append(found, aboutResource(r, field, v1alpha1.ReasonInvalid, err.Error()))
		case asks && !slices.ContainsFunc(snapshot.AddressesOf(r, s.resources[snapshot.GroupKeyOf(r)]), netip.Addr.Is4):
			found = append(found, aboutResource(r, field, s.lacking(r), "NetBIOS needs an IPv4 address: add one to the dependencies of the network name"))
		case hasNetBIOS && len(names) > 1:
			found = append(found, aboutResource(r, "spec.dependsOn", v1alpha1.ReasonInvalid, fmt.Sprintf(
				"a server has one NetBIOS name, but the group's SMB shares depend on %s: use one NetworkName", strings.Join(names, " and "))))
		default:
			enabled[server], namesOf[server] = hasNetBIOS, names
		}
	}
	return found
}
