package smb

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// Files in the run directory.
const (
	configFile = "smb.conf"
	// controlFile is smb.conf without its shares, which smbcontrol does not need.
	controlFile   = "global.conf"
	passwdFile    = "passwd"
	groupFile     = "group"
	passwordsFile = "smbpasswd"
	runFile       = "run.json"
)

const (
	maxNetBIOSName = 15
	// retiredFor is how long a removed share stays in smb.conf as unavailable. A process of smbd keeps the old settings of a share
	// that it has open if the section just disappears, and would let its client connect again.
	retiredFor = 10 * time.Minute
)

// durableDatabases are those of Samba's databases that are on the group's disk: the machine account, share permissions that
// clients have set, and the ids of built-in groups.
var durableDatabases = []string{"secrets.tdb", "share_info.tdb", "group_mapping.tdb"}

// runState is what the running server has been configured with.
type runState struct {
	// Name is the NetBIOS name. smbd answers to any name, so a later network name does not restart it.
	Name      string       `json:"name"`
	Addresses []netip.Addr `json:"addresses"`
	// Secrets are the names of the shares' Secrets, sorted.
	Secrets []string `json:"secrets,omitempty"`
	// Groups are the members of the shares' groups.
	Groups map[string][]string `json:"groups,omitempty"`
	// Retired are the times at which shares were removed, by name.
	Retired map[string]time.Time `json:"retired,omitempty"`
	// GroupSIDs are those that have been mapped.
	GroupSIDs map[string]string `json:"groupSIDs,omitempty"`
	// Member is nil for a standalone server.
	Member *member `json:"member,omitempty"`
	// Samba is the version that was started. Older agents did not record it.
	Samba backend.Version `json:"samba,omitzero"`
}

func configPath(srv *backend.Server) string { return filepath.Join(srv.RunDir, configFile) }

func netbiosName(srv *backend.Server) string {
	name := strings.ToUpper(strings.ReplaceAll(cmp.Or(srv.NetworkName, srv.Group.Name), ".", "-"))
	return name[:min(len(name), maxNetBIOSName)]
}

func loadRunState(srv *backend.Server) (*runState, error) {
	run := &runState{}
	return run, readState(filepath.Join(srv.RunDir, runFile), run)
}

// retire records removed shares, and forgets those that are served again or were removed long ago.
func (r *runState) retire(removed []string, shares []backend.Share, now time.Time) {
	if r.Retired == nil {
		r.Retired = map[string]time.Time{}
	}
	for _, name := range removed {
		r.Retired[name] = now
	}
	served := exportsByKey(shares)
	maps.DeleteFunc(r.Retired, func(name string, since time.Time) bool {
		_, found := served[smbconf.Key(name)]
		return found || now.Sub(since) > retiredFor
	})
}

// createRunDir prepares the directory that is Samba's private, state, cache and lock directory.
func createRunDir(srv *backend.Server, id *identity) error {
	if err := smbconf.CheckValue(srv.RunDir); err != nil {
		return fmt.Errorf("the agent's run directory is unusable for Samba: %w", err)
	}
	if err := os.MkdirAll(srv.RunDir, 0o700); err != nil {
		return fmt.Errorf("creating the SMB server's run directory: %w", err)
	}
	// After a restart in place, the cache would keep the previous mapping of SIDs to ids.
	if err := os.RemoveAll(filepath.Join(srv.RunDir, "gencache.tdb")); err != nil {
		return err
	}
	for _, name := range durableDatabases {
		link := filepath.Join(srv.RunDir, name)
		_ = os.Remove(link) // if that fails, so does Symlink
		if err := os.Symlink(filepath.Join(srv.HeldStateDir, name), link); err != nil {
			return fmt.Errorf("linking Samba's database to the group's disk: %w", err)
		}
	}
	// Samba stores a SID for each NetBIOS name. It reads this file when it has none, so the SID survives a change of name.
	return writeVolatile(filepath.Join(srv.RunDir, "MACHINE.SID"), id.SID+"\n")
}

// configure writes all configuration for srv.Shares.
func configure(srv *backend.Server, id *identity, run *runState) error {
	run.Secrets, run.Groups = nil, map[string][]string{}
	for i := range srv.Shares {
		spec := &srv.Shares[i].Spec
		if secret := secretOf(spec); secret != "" {
			run.Secrets = append(run.Secrets, secret)
		}
		for _, group := range smbconf.Options(spec).Groups {
			name := strings.ToLower(group.Name)
			members := run.Groups[name]
			for _, member := range group.Members {
				members = append(members, strings.ToLower(member))
			}
			run.Groups[name] = sortedSet(members)
		}
	}
	run.Secrets = sortedSet(run.Secrets)

	shares, err := shareSections(srv.Shares, id, run)
	if err != nil {
		return err
	}
	raw, err := fileformat.Marshal(stateFormat, run)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", runFile, err)
	}
	if err := writeAccounts(srv, id, run); err != nil {
		return err
	}
	global := section("global", slices.Concat(globalSettings(srv, run), versionSettings(run.Samba), run.Member.settings(srv.RunDir)))
	for name, content := range map[string]string{runFile: string(raw), controlFile: global, configFile: global + shares} {
		if err := writeVolatile(filepath.Join(srv.RunDir, name), content); err != nil {
			return err
		}
	}
	return nil
}

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// writeVolatile replaces a file in the run directory atomically, unless it has that content.
func writeVolatile(path, content string) error { return writeWithMode(path, content, 0o600) }

func writeWithMode(path, content string, mode os.FileMode) error {
	if hasContent(path, []byte(content)) {
		return nil
	}
	if err := durable.ReplaceVolatile(path, []byte(content), mode); err != nil {
		return fmt.Errorf("writing the SMB server's configuration: %w", err)
	}
	return nil
}
