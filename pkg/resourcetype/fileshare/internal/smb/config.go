package smb

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// noAccount is a SID that no session has. An empty list of valid users would admit everybody.
const noAccount = "S-1-0-1"

// everyone is a SID that every session has.
const everyone = "S-1-1-0"

// modules returns a share's VFS modules. syncops makes new, renamed and deleted files durable, as "sync always" does for data.
func modules(options *v1alpha1.SMBOptions) string {
	return choose(options.AppleDouble, "fruit ", "") + choose(options.UnixPermissions, "", "acl_xattr ") + "streams_xattr syncops"
}

// hiddenAtTop are the names that clients of a whole disk can neither see nor use.
const hiddenAtTop = "/" + sharedisk.StateDir + "/" + sharedisk.RecordsDir + "/lost+found/"

// setting is a line of smb.conf. Of two settings with the same key, the later applies.
type setting struct{ key, value string }

func section(name string, settings []setting) string {
	var text strings.Builder
	fmt.Fprintf(&text, "[%s]\n", name)
	for _, s := range settings {
		fmt.Fprintf(&text, "\t%s = %s\n", s.key, s.value)
	}
	return text.String()
}

func choose(condition bool, ifTrue, ifFalse string) string {
	if condition {
		return ifTrue
	}
	return ifFalse
}

func yesNo(condition bool) string { return choose(condition, "yes", "no") }

func globalSettings(srv *backend.Server, run *runState) []setting {
	var addresses []string
	for _, addr := range run.Addresses {
		addresses = append(addresses, addr.String())
	}
	guests := slices.ContainsFunc(srv.Shares, func(s backend.Share) bool { return smbconf.Options(&s.Spec).GuestAccess != "" })
	return []setting{
		{"server role", "standalone server"},
		{"netbios name", run.Name},
		{"workgroup", choose(run.Name == "WORKGROUP", "QUORATE", "WORKGROUP")},
		{"server string", srv.Group.Name},
		{"interfaces", strings.Join(addresses, " ")},
		{"bind interfaces only", "yes"},
		{"smb ports", strconv.Itoa(port)},
		{"disable netbios", "yes"},
		{"multicast dns register", "no"},
		{"server min protocol", "SMB2_02"},
		{"server multi channel support", "no"},

		{"private dir", srv.RunDir},
		{"state directory", srv.RunDir},
		{"cache directory", srv.RunDir},
		{"lock directory", srv.RunDir},
		{"pid directory", srv.RunDir},
		{"ncalrpc dir", filepath.Join(srv.RunDir, "rpc")},
		{"log file", srv.LogPath},
		{"logging", "file"},
		{"max log size", "0"},
		{"enable core files", "no"},

		{"passdb backend", `smbpasswd:` + filepath.Join(srv.RunDir, passwordsFile)},
		{"guest account", smbconf.GuestUser},
		{"map to guest", choose(guests, "Bad User", "Never")},
		{"restrict anonymous", choose(guests, "0", "2")},
		{"usershare max shares", "0"},
		{"load printers", "no"},
		{"printing", "bsd"},
		{"printcap name", "/dev/null"},
		{"disable spoolss", "yes"},

		// A Mac negotiates Apple's extensions once for all shares, and not all have the module fruit.
		{"fruit:aapl", "no"},

		// Defaults of all shares.
		{"fruit:resource", "file"},
		{"fruit:metadata", "stream"},
		{"map acl inherit", "yes"},
		{"map archive", "no"},
		{"create mask", "0664"},
		{"directory mask", "0775"},
		{"wide links", "no"},
		{"strict sync", "yes"},
	}
}

// shareSections returns the sections of the served and the retired shares.
func shareSections(shares []backend.Share, id *identity, run *runState) (string, error) {
	var text strings.Builder
	for i := range shares {
		spec := &shares[i].Spec
		common, err := shareSettings(spec, id)
		if err != nil {
			return "", fmt.Errorf("share %q: %w", spec.ShareName, err)
		}
		for n, export := range shares[i].Exports {
			if err := smbconf.CheckName(export.Name); err != nil {
				return "", err
			}
			hidden := smbconf.Options(spec).Hidden || strings.HasSuffix(export.Name, "$")
			own := []setting{{"path", mountPoint(export)}, {"browseable", yesNo(!hidden)}, {"msdfs root", yesNo(spec.DFSRoot && n == 0)}}
			own = append(own, setting{"veto files", choose(shares[i].WholeDisk, hiddenAtTop, "")})
			text.WriteString(section(export.Name, append(own, common...)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(run.Retired)) {
		text.WriteString(section(name, []setting{{"available", "no"}, {"path", "/nonexistent"}, {"valid users", noAccount}}))
	}
	return text.String(), nil
}

// shareSettings returns every setting, also those at their default. At a reload, a process of smbd keeps the old value of a
// setting that is missing from a share which it has open.
func shareSettings(spec *v1alpha1.FileShare, id *identity) ([]setting, error) {
	options := smbconf.Options(spec)
	access, err := accessOf(spec, id)
	if err != nil {
		return nil, err
	}
	limit := 0
	if options.UserLimit != nil {
		limit = int(*options.UserLimit)
	}
	return []setting{
		{"available", "yes"},
		{"comment", options.Comment},
		{"vfs objects", modules(&options)},
		{"force user", strings.ToLower(options.ForceUser)},
		{"max connections", strconv.Itoa(limit)},
		{"server smb encrypt", choose(options.RequireEncryption, "required", "default")},
		{"sync always", yesNo(options.Sync != v1alpha1.SyncOnFlush)},
		{"syncops:disable", yesNo(options.Sync == v1alpha1.SyncOnFlush)},
		{"syncops:onclose", yesNo(options.Sync != v1alpha1.SyncOnFlush)},
		{"guest ok", yesNo(options.GuestAccess != "")},
		{"hosts allow", strings.Join(access.networks, " ")},
		{"valid users", strings.Join(append(access.users, noAccount), " ")},
		{"admin users", strings.Join(access.administrators, " ")},
		{"read only", "yes"},
		// The write list overrides this list. Without it, smbd would let a connected user who is no longer a writer go on writing.
		{"read list", everyone},
		{"write list", strings.Join(access.writers, " ")},
	}, nil
}

// access holds the entries of a share's access lists in the syntax of smb.conf.
type access struct{ networks, users, writers, administrators []string }

func (a *access) admit(accounts []string, level v1alpha1.ShareAccess) {
	a.users = append(a.users, accounts...)
	if level != v1alpha1.ShareReadOnly {
		a.writers = append(a.writers, accounts...)
	}
}

func accessOf(spec *v1alpha1.FileShare, id *identity) (*access, error) {
	a, options, readOnly, named := &access{}, smbconf.Options(spec), false, false
	for _, entry := range spec.Clients {
		client, err := smbconf.ParseClient(entry.Client)
		if err != nil {
			return nil, err
		}
		if client.Kind == smbconf.Network {
			a.networks = append(a.networks, networkEntry(client.Prefix))
			readOnly = readOnly || entry.Access == v1alpha1.ShareReadOnly
		} else {
			a.admit(accountEntries(client, id), entry.Access)
			named = true
		}
	}
	if !named {
		a.admit(allUsers(&options, id), v1alpha1.ShareReadWrite)
	}
	if options.GuestAccess != "" {
		a.admit([]string{guestSID}, options.GuestAccess)
	}
	for _, text := range options.Administrators {
		client, err := smbconf.ParseClient(text)
		if err != nil {
			return nil, err
		}
		a.administrators = append(a.administrators, accountEntries(client, id)...)
	}
	a.admit(a.administrators, v1alpha1.ShareReadWrite)
	if readOnly {
		a.writers = nil
	}
	return a, nil
}

// guestSID is that of the Unix user of guest and anonymous sessions.
var guestSID = fmt.Sprintf("S-1-22-1-%d", firstID)

func groupSID(gid uint32) string { return fmt.Sprintf("S-1-22-2-%d", gid) }

// allUsers are the accounts that may use a share which lists no users.
func allUsers(options *v1alpha1.SMBOptions, id *identity) []string {
	var all []string
	if ref := options.UsersSecretRef; ref != nil {
		all = append(all, groupSID(id.IDs[secretKey(ref.Name)]))
	}
	if options.Domain != nil {
		all = append(all, id.domainUsers(options.Domain)...)
	}
	return all
}

func accountEntries(client smbconf.Client, id *identity) []string {
	switch client.Kind {
	case smbconf.Group:
		return []string{groupSID(id.IDs[groupKey(client.Name)])}
	case smbconf.DomainAccount:
		return id.domainAccount(client.Name)
	default:
		return []string{client.Name}
	}
}

func networkEntry(prefix netip.Prefix) string {
	if prefix.IsSingleIP() {
		return prefix.Addr().String()
	}
	if prefix.Bits() >= 100 { // Samba reads a suffix of more than two characters as a mask
		return prefix.Addr().String() + "/" + net.IP(net.CIDRMask(prefix.Bits(), 128)).String()
	}
	return prefix.String()
}
