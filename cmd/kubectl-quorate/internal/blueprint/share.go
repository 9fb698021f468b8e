package blueprint

import (
	"cmp"
	"path"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	smb      = string(v1alpha1.ShareSMB)
	nfs      = string(v1alpha1.ShareNFS)
	noGuests = "None"
)

func fileShareWizard() *Wizard {
	lacks := func(what func(*v1alpha1.Resource) bool) func(*Form) bool {
		return func(f *Form) bool { return firstThat(f.siblings(), what) == nil }
	}
	return &Wizard{
		Kind: "file-share", Title: "File share", build: buildShare,
		Summary: "A directory on a shared disk that clients use over SMB or NFS.",
		Examples: []string{
			"sales --address 10.77.2.181 --disk /array/disk-4.img --format-size 64Mi",
			"exports --group shop --protocol NFS --clients 10.77.2.0/24 --dry-run -o yaml",
		},
		Sections: []Section{
			groupSection("my-share", v1alpha1.GroupModeFailover), addressSection(lacks(isAddress), true), diskSection(lacks(isMounted)),
			shareSection(), dnsSection(), placementSection(),
		},
	}
}

// groupMountPath returns the mount path of the new disk, or else of the existing group's first disk, or "".
func (f *Form) groupMountPath() string {
	if f.get("disk") != "" {
		return f.get("mount-path")
	}
	if disk := firstThat(f.siblings(), isMounted); disk != nil {
		return snapshot.MountPath(disk)
	}
	return ""
}

func (f *Form) admitsGuests() bool { return f.unlessDefault("guest-access", noGuests) != "" }

func shareSection() Section {
	overSMB := is("protocol", "to SMB", smb)
	return Section{Title: "Share", Fields: []Field{{
		Name: "protocol", Label: "Protocol", Type: OneOf, Hint: "How clients use the share.", fallback: fixed(smb),
		Options: []Choice{{smb, "Windows, macOS and Linux clients, with user names"}, {nfs, "Linux and Unix clients, admitted by address"}},
	}, {
		Name: "share-name", Label: "Share name", Hint: "The name under which clients find the share.", fallback: (*Form).name,
		paths: []string{"spec.fileShare.shareName"},
	}, {
		Name: "path", Label: "Directory", Hint: "The shared directory, below the disk's mount path. It is created if it is missing.",
		fallback: func(f *Form) string { return path.Join(cmp.Or(f.groupMountPath(), defaultMountRoot), f.name()) },
		paths:    []string{"spec.fileShare.path"}, defaultText: "NAME below the mount path",
	}, {
		Name: "clients", Label: "Clients", Type: Words, paths: []string{"spec.fileShare.clients"},
		Hint: "The addresses and subnets that may connect. A share that needs no password admits only the virtual IP's subnet by default.",
		fallback: func(f *Form) string {
			if _, subnet := networkOf(f.clientNetworks(), f.groupAddress()); subnet.IsValid() && (f.get("protocol") == nfs || f.admitsGuests()) {
				return subnet.Masked().String()
			}
			return ""
		},
		required: func(f *Form) bool { return f.on("read-only") },
	}, {
		Name: "read-only", Label: "Read-only", Type: Switch, When: is("protocol", "to NFS", nfs), Hint: "Refuses writes from all clients.",
	}, {
		Name: "guest-access", Label: "Guest access", Type: OneOf, When: overSMB, Hint: "What clients without a password may do.", fallback: fixed(noGuests),
		Options: plainChoices(noGuests, string(v1alpha1.ShareReadOnly), string(v1alpha1.ShareReadWrite)),
	}, {
		Name: "users-secret", Label: "Users Secret", When: overSMB, paths: []string{"spec.fileShare.smb"},
		Hint: "The name of the Secret that holds the user names and passwords. You create it separately.",
		fallback: func(f *Form) string {
			if f.admitsGuests() {
				return ""
			}
			return f.name() + "-users"
		},
	}}}
}

func buildShare(d *draft) {
	d.addServer()
	if d.get("address") != "" {
		firstThat(d.members, isAddress).Spec.IPAddress.TickleACKs = true
	}
	share := &v1alpha1.FileShare{Protocol: v1alpha1.ShareProtocol(d.get("protocol")), Path: d.get("path"), ShareName: d.get("share-name")}
	for _, client := range d.words("clients") {
		entry := v1alpha1.ShareClient{Client: client}
		if d.on("read-only") {
			entry.Access = v1alpha1.ShareReadOnly
		}
		share.Clients = append(share.Clients, entry)
	}
	if share.Protocol == v1alpha1.ShareSMB {
		d.completeSMB(share)
	} else {
		d.prepare("Install the NFS server on every host, and disable the host's own instance.",
			"apt-get install nfs-ganesha nfs-ganesha-vfs", "systemctl disable --now nfs-ganesha")
		d.Usage = Instruction{Text: "Mount the share on a client.", Commands: []string{
			shellquote.Join("mount", "-t", "nfs4", bracketed(d.groupAddress())+":/"+share.ShareName, "/mnt"),
		}}
	}
	disk := firstThat(d.members, func(r *v1alpha1.Resource) bool {
		return isMounted(r) && sharedisk.Within(share.Path, snapshot.MountPath(r))
	})
	if disk == nil && d.groupMountPath() != "" {
		d.blame("path", "the directory must be below the mount path of one of the group's disks, such as "+d.groupMountPath())
	}
	d.addResource("share", v1alpha1.TypeFileShare, v1alpha1.ResourceParameters{FileShare: share}, append(d.stateDisks(share, disk), d.shareAddresses()...)...)
}

// stateDisks returns the share's disk, and those of the group's other shares of its protocol. Their server keeps its state
// on a disk that all of them depend on.
func (d *draft) stateDisks(share *v1alpha1.FileShare, own *v1alpha1.Resource) []*v1alpha1.Resource {
	disks := []*v1alpha1.Resource{own}
	other := firstThat(d.members, func(r *v1alpha1.Resource) bool {
		return r.Spec.FileShare != nil && r.Spec.FileShare.Protocol == share.Protocol
	})
	if other != nil {
		for r := range snapshot.Providers(other, d.members) {
			if isMounted(r) && r != own {
				disks = append(disks, r)
			}
		}
	}
	return disks
}

// shareAddresses returns the resources on whose addresses the share is served: the new name, or else all of the group's.
func (d *draft) shareAddresses() []*v1alpha1.Resource {
	if d.get("address") != "" {
		return d.membersOf(v1alpha1.TypeNetworkName)[:1]
	}
	return d.membersOf(v1alpha1.TypeIPAddress, v1alpha1.TypeNetworkName)
}

func (d *draft) completeSMB(share *v1alpha1.FileShare) {
	d.prepare("Install Samba on every host, and disable the host's own instance.",
		"apt-get install samba samba-vfs-modules", "systemctl disable --now smbd nmbd")
	share.SMB = &v1alpha1.SMBOptions{
		GuestAccess:    v1alpha1.ShareAccess(d.unlessDefault("guest-access", noGuests)),
		UsersSecretRef: d.localSecret("users-secret", "The file users.env has a line USER=PASSWORD for each user.", "--from-env-file=users.env"),
	}
	login := " -U USER"
	if share.SMB.UsersSecretRef == nil {
		login = " -N"
	}
	d.Usage = Instruction{Text: "Connect from a client.", Commands: []string{shellquote.Join("smbclient", "//"+d.groupAddress().String()+"/"+share.ShareName) + login}}
}
