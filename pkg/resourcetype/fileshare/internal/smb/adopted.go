package smb

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// An adopted account has an allocated id too. That id belongs to its companion: a Unix group with the user, or the group's members.
// The smbpasswd backend cannot store a RID, so the account's former SID is mapped to the companion. Sessions then have that SID in
// addition to their own, as with SID history on Windows.

// primaryRIDs plus a gid is the RID of a primary group; no account has such a RID. A primary group needs a SID of the server, or
// Samba gives the user's new files to smbusers.
const primaryRIDs int64 = 3_000_000_000

func primaryName(gid int32) string { return fmt.Sprintf("%d$primary", gid) }

// ownMapping matches the name and SID of one of groupSIDs in the output of `net groupmap list`.
var ownMapping = regexp.MustCompile(`(?m)^(\S+\$(?:user|group|primary)) \((S-[-0-9]+)\)`)

// companionName cannot be the name of a group in a spec.
func companionName(a smbconf.Account) string { return a.Name + choose(a.IsGroup, "$group", "$user") }

func accountKey(a smbconf.Account) string {
	return choose(a.IsGroup, groupKey(a.Name), userKey(a.Name))
}

// adopt stores the ids that a share sets. Validation keeps shares from disagreeing, so a stored account that conflicts is outdated.
func (id *identity) adopt(srv *backend.Server, options v1alpha1.SMBOptions) error {
	if options.ServerSID != "" && options.ServerSID != id.SID {
		return fmt.Errorf("spec.fileShare.smb.serverSID: the server already has the SID %s, which ACLs may refer to: remove the field, "+
			"or take the SMB shares offline and delete %s/ to start with new accounts", id.SID, srv.StateDir)
	}
	added := slices.DeleteFunc(smbconf.Accounts(&options), func(a smbconf.Account) bool { return slices.Contains(id.Adopted, a) })
	if len(added) == 0 {
		return nil
	}
	return id.update(srv, func(next *identity) error {
		for _, a := range added {
			next.Adopted = slices.DeleteFunc(next.Adopted, func(old smbconf.Account) bool { return a.Conflict(old) != nil })
			next.Adopted = append(next.Adopted, a)
			if err := next.allocate(accountKey(a)); err != nil {
				return err
			}
		}
		return nil
	})
}

// groupSIDs returns the SIDs that companions and primary groups must have, by their names.
func (id *identity) groupSIDs() map[string]string {
	sids := map[string]string{}
	for _, a := range id.Adopted {
		if a.GID != 0 {
			sids[primaryName(a.GID)] = fmt.Sprintf("%s-%d", id.SID, primaryRIDs+int64(a.GID))
		}
		hasItAnyway := !a.IsGroup && a.RID == smbconf.DerivedRID(a.ID)
		if a.RID != 0 && !hasItAnyway {
			sids[companionName(a)] = fmt.Sprintf("%s-%d", id.SID, a.RID)
		}
	}
	return sids
}

// mapGroupSIDs makes Samba's group mappings match groupSIDs. They are on the group's disk, so a failover changes none.
func mapGroupSIDs(ctx context.Context, srv *backend.Server, id *identity) error {
	if len(id.Adopted) == 0 {
		return nil
	}
	list, err := localNet(ctx, srv, "groupmap", "list")
	if err != nil {
		return fmt.Errorf("listing the SIDs of groups: %w", err)
	}
	missing := id.groupSIDs()
	for _, match := range ownMapping.FindAllStringSubmatch(list, -1) {
		if name, sid := match[1], match[2]; missing[name] == sid {
			delete(missing, name)
		} else if _, err := localNet(ctx, srv, "groupmap", "delete", "sid="+sid); err != nil {
			return fmt.Errorf("removing the SID %s: %w", sid, err)
		}
	}
	for name, sid := range missing {
		if _, err := localNet(ctx, srv, "groupmap", "add", "sid="+sid, "unixgroup="+name, "ntgroup="+name, "type=domain"); err != nil {
			return fmt.Errorf("adding the SID %s: %w", sid, err)
		}
	}
	return nil
}

// remapGroupSIDs updates the mappings of a running server. They apply to new sessions.
func remapGroupSIDs(ctx context.Context, srv *backend.Server, id *identity, run *runState) error {
	if maps.Equal(run.GroupSIDs, id.groupSIDs()) {
		return nil
	}
	if err := writeAccounts(srv, id, run); err != nil {
		return err
	}
	if err := mapGroupSIDs(ctx, srv, id); err != nil {
		return err
	}
	run.GroupSIDs = id.groupSIDs()
	_, err := localNet(ctx, srv, "cache", "flush")
	return err
}

// localNet runs the command net on the server's own databases.
func localNet(ctx context.Context, srv *backend.Server, args ...string) (string, error) {
	return runServerTool(ctx, srv, "net", append([]string{"--configfile=" + filepath.Join(srv.RunDir, controlFile)}, args...)...)
}
