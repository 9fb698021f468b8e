package validation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/snapshot"
)

// memberServer is what the accepted shares of one SMB server ask of its domain membership.
type memberServer struct {
	domain string
	names  []string
}

func domainOf(r *v1alpha1.Resource) string {
	if r.Spec.FileShare == nil {
		return ""
	}
	if d := smbconf.Options(r.Spec.FileShare).Domain; d != nil {
		name := strings.ToUpper(d.Realm + " (" + d.Workgroup + ")")
		if m := d.IDMapping; m != nil {
			name += fmt.Sprintf(" with idMapping %s %d-%d", m.Backend, m.FirstID, m.LastID)
		}
		return name
	}
	return ""
}

// shareDomains wants one domain and one usable network name for each SMB server that joins a domain.
func (s *scope) shareDomains() []Finding {
	const field = "spec.fileShare.smb.domain"
	var found []Finding
	servers := map[string]memberServer{}
	for _, r := range s.byClaim(s.Resources, serverOf) {
		if r.Spec.FileShare.Protocol != v1alpha1.ShareSMB || s.refused[nameOf(r)] {
			continue
		}
		server, domain := servers[serverOf(r)], domainOf(r)
		name := snapshot.NetworkNameOf(r, s.resources[snapshot.GroupKeyOf(r)])
		if name != "" && !slices.Contains(server.names, name) {
			server.names = append(slices.Clone(server.names), name)
		}
		server.domain = cmp.Or(server.domain, domain)
		switch err := smbconf.CheckMemberName(name); {
		case domain != "" && name == "":
			found = append(found, aboutResource(r, field, s.lacking(r), err.Error()))
		case domain != "" && err != nil:
			found = append(found, aboutResource(r, field, v1alpha1.ReasonInvalid, err.Error()))
		case domain != "" && domain != server.domain:
			found = append(found, aboutResource(r, field, v1alpha1.ReasonInvalid, fmt.Sprintf(
				"another share of the group is in the domain %s: use the same domain, or another group", server.domain)))
		case server.domain != "" && len(server.names) > 1:
			found = append(found, aboutResource(r, "spec.dependsOn", v1alpha1.ReasonInvalid, fmt.Sprintf(
				"a domain member has one name, but the group's SMB shares depend on %s: use one NetworkName", strings.Join(server.names, " and "))))
		default:
			servers[serverOf(r)] = server
		}
	}
	return found
}
