package pacemaker

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/typespec/nfsconf"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/pkg/snapshot"
)

const maxShareClients = 64

// nfsAgents run the kernel's NFS server. A group's FileShares replace all of them or none, because two servers cannot share the port.
var nfsAgents = []string{"exportfs", "nfsserver", "nfsnotify"}

func (p *primitive) isShare() bool { return p.made != nil && p.made.Spec.FileShare != nil }

// export is an exportfs primitive as a file share.
type export struct {
	*primitive
	share *v1alpha1.FileShare
}

// shares turns the NFS exports of a unit into FileShares, if all of them fit. Otherwise they stay undecided.
func (im *importer) shares(all []*primitive) {
	exports, obstacle := readExports(all)
	if len(exports) == 0 {
		return
	}
	if obstacle != "" {
		im.report.add(Note, exports[0].at, "see "+manual.URL+"resources/file-shares.md to use Quorate's NFS server",
			"the NFS exports of this group keep their OCF agents and the kernel's server, because %s", obstacle)
		return
	}
	var first *primitive
	for _, e := range exports {
		if e.isRoot() && len(exports) > 1 {
			continue
		}
		im.keep(e.primitive, v1alpha1.TypeFileShare, v1alpha1.ResourceParameters{FileShare: e.share})
		for _, name := range []string{"directory", "clientspec", "options"} {
			e.params.take(name)
		}
		im.report.add(Todo, e.at, "install NFS-Ganesha, disable the kernel's server, and mount the share again on every client ("+manual.URL+"resources/file-shares.md)",
			"%s became a FileShare: clients mount ADDRESS:/%s over NFSv4, and old file handles are invalid; it starts after the group's addresses",
			e.id, e.share.ShareName)
		im.report.add(Todo, e.at, "list them with getfacl -Rs before you migrate ("+manual.URL+"resources/file-shares.md#posix-acls)",
			"the kernel's server enforces POSIX ACLs in %s, and Debian 12's NFS-Ganesha does not: there, a share with ACLs does not start", e.share.Path)
		im.record(e.at, true)
		if first == nil {
			first = e.primitive
		}
	}
	for _, p := range all {
		if p.fate == undecided && p.is(nfsAgents...) {
			im.fold(p, first, "Quorate runs the group's NFS server, which has its own root")
		}
	}
}

func (e export) isRoot() bool {
	return e.params.value("fsid") == "0" || e.params.value("fsid") == "root"
}

// readExports returns the exports among the primitives, and why they cannot become FileShares, if so.
func readExports(all []*primitive) (exports []export, obstacle string) {
	var mounts []string
	hasAddress := false
	for _, p := range all {
		switch {
		case p.is("exportfs"):
			exports = append(exports, export{primitive: p})
		case p.fate != kept:
		case p.made.Spec.IPAddress != nil:
			hasAddress = true
		case p.made.Spec.GenericService != nil && strings.HasPrefix(p.agent, "nfs"):
			obstacle = "the group runs the service " + p.agent
		case snapshot.MountPath(p.made) != "":
			mounts = append(mounts, snapshot.MountPath(p.made))
		}
	}
	if !hasAddress || len(mounts) != 1 {
		return exports, "the group does not have an IPAddress and exactly one of Quorate's disks"
	}
	names, roots := map[string]bool{}, 0
	for i := range exports {
		e := &exports[i]
		if e.isRoot() {
			roots++
		}
		why := e.read(mounts[0])
		if why == "" && (names[e.share.ShareName] || roots > 1) {
			why = "has the same name as another export"
		}
		if why != "" {
			return exports, e.id + " " + why
		}
		names[e.share.ShareName] = true
	}
	return exports, obstacle
}

// read fills in the share, or says why there is none.
func (e *export) read(mount string) string {
	directory, ok := absolute(e.params.value("directory"))
	below := ok && directory != mount && sharedisk.Within(directory, mount)
	if !below || sharedisk.Unshareable(&v1alpha1.FileShare{Path: directory}, mount) != "" || e.parent.shape == promotable {
		return "does not export a directory below the disk's mount point"
	}
	e.share = &v1alpha1.FileShare{Protocol: v1alpha1.ShareNFS, Path: directory, ShareName: path.Base(directory), NFS: &v1alpha1.NFSOptions{}}
	if name := e.share.ShareName; len(name) > 80 || strings.Trim(name, lettersAndDigits+"_.-") != "" {
		return "has a directory name that cannot be a share name"
	}
	access := v1alpha1.ShareReadOnly
	for _, option := range strings.Fields(strings.ReplaceAll(e.params.value("options"), ",", " ")) {
		if option == "rw" {
			access = v1alpha1.ShareReadWrite
		} else if option == "ro" {
			access = v1alpha1.ShareReadOnly
		} else if !exportOption(e.share.NFS, option) {
			return "has an export option that a FileShare does not have"
		}
	}
	if e.share.Clients = shareClients(e.params.value("clientspec"), access); len(e.share.Clients) == 0 {
		return "does not list its clients by address or name"
	}
	return ""
}

// shareClients converts a clientspec. It returns nil for one that a FileShare cannot express.
func shareClients(spec string, access v1alpha1.ShareAccess) []v1alpha1.ShareClient {
	if spec == "*" { // an empty list would also allow writing
		spec = "0.0.0.0/0 ::/0"
	}
	var clients []v1alpha1.ShareClient
	for _, name := range strings.Fields(spec) {
		client := v1alpha1.ShareClient{Client: name, Access: access}
		if _, err := nfsconf.ParseClient(name); err != nil || len(name) > maxHostName || len(clients) == maxShareClients || slices.Contains(clients, client) {
			return nil
		}
		clients = append(clients, client)
	}
	return clients
}

// exportOption applies an option of exports(5), and reports whether a FileShare can express it.
func exportOption(nfs *v1alpha1.NFSOptions, option string) bool {
	name, value, _ := strings.Cut(option, "=")
	id, err := strconv.ParseUint(value, 10, 31)
	switch {
	case option == "no_root_squash" && nfs.Squash == "":
		nfs.Squash = v1alpha1.SquashNone
	case option == "all_squash":
		nfs.Squash = v1alpha1.SquashAll
	case option == "insecure":
		nfs.UnprivilegedPorts = true
	case name == "anonuid" && err == nil:
		nfs.AnonymousUID = new(int64(id))
	case name == "anongid" && err == nil:
		nfs.AnonymousGID = new(int64(id))
	default:
		return slices.Contains([]string{"sync", "secure", "root_squash", "no_all_squash", "no_subtree_check", "wdelay", "sec=sys"}, option)
	}
	return true
}

// shareNeeds are the disk and the addresses of the share's group. Its server listens only on the addresses that it depends on.
func shareNeeds(share *primitive) []need {
	var needs []need
	for _, p := range share.parent.unit.primitives() {
		if p.fate == kept && (p.made.Spec.IPAddress != nil || snapshot.MountPath(p.made) != "") {
			needs = append(needs, need{share.at, []*primitive{p}})
		}
	}
	return needs
}
