package validation

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
)

// shareIdentities requires the shares of one SMB server to agree on its SID and on the ids of its accounts.
func (s *scope) shareIdentities() []Finding {
	var found []Finding
	sids, accounts := map[string]string{}, map[string][]smbconf.Account{}
	for _, r := range s.byClaim(s.Resources, serverOf) {
		if s.refused[nameOf(r)] {
			continue
		}
		server, options := serverOf(r), smbconf.Options(r.Spec.FileShare)
		if sid, known := sids[server]; known && sid != options.ServerSID {
			found = append(found, aboutResource(r, "spec.fileShare.smb.serverSID", v1alpha1.ReasonInvalid,
				fmt.Sprintf("another SMB share of the group has the serverSID %q: use the same value on all", sid)))
			continue
		}
		own := smbconf.Accounts(&options)
		if err := smbconf.CheckAgainst(own, accounts[server]); err != nil {
			found = append(found, aboutResource(r, "spec.fileShare.smb", v1alpha1.ReasonInvalid, "among the group's SMB shares, "+err.Error()))
			continue
		}
		sids[server] = options.ServerSID
		accounts[server] = append(accounts[server], own...)
	}
	return found
}
