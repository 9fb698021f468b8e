package validation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
)

func shareOn(name string, protocol v1alpha1.ShareProtocol, path, shareName string, on ...string) *v1alpha1.Resource {
	r := app(name, "shop", on...)
	r.Spec.Type = v1alpha1.TypeFileShare
	r.Spec.ResourceParameters = v1alpha1.ResourceParameters{FileShare: &v1alpha1.FileShare{Protocol: protocol, Path: path, ShareName: shareName}}
	if protocol == v1alpha1.ShareSMB {
		r.Spec.FileShare.SMB = &v1alpha1.SMBOptions{GuestAccess: v1alpha1.ShareReadOnly}
	}
	return r
}

func diskAt(name, path string) *v1alpha1.Resource {
	r := disk(name, "shop", "/array/"+name)
	r.Spec.LoopbackDisk.MountPath = path
	return r
}

func TestShares(t *testing.T) {
	const top, nfs, smb = "/srv/quorate/shop", v1alpha1.ShareNFS, v1alpha1.ShareSMB
	share := func(name string, protocol v1alpha1.ShareProtocol, path, shareName string) *v1alpha1.Resource {
		return shareOn(name, protocol, path, shareName, "shop-disk", "shop-ip")
	}
	first, extra := share("a", nfs, top+"/a", "docs"), diskAt("extra", "/srv/quorate/extra")
	badClient, xfs := share("a", nfs, top+"/a", "a"), diskAt("xfs", "/srv/quorate/xfs")
	badClient.Spec.FileShare.Clients = []v1alpha1.ShareClient{{Client: "10.0.0.256"}}
	xfs.Spec.LoopbackDisk.FSType = "xfs"
	type options = v1alpha1.SMBOptions
	with := func(name string, o options) *v1alpha1.Resource {
		r := share(name, smb, top, name)
		o.UsersSecretRef = &v1alpha1.LocalSecretReference{Name: "users"}
		r.Spec.FileShare.SMB = &o
		return r
	}
	user := func(name string, uid, rid int32) options {
		return options{ServerSID: "S-1-5-21-1-2-3", Users: []v1alpha1.SMBUser{{Name: name, UID: uid, RID: rid}}}
	}
	alice := with("a", user("alice", 1000, 1000))
	wideRange := &v1alpha1.ShareDomain{IDMapping: &v1alpha1.DomainIDMapping{FirstID: 10000, LastID: 999999}}
	type resources = []*v1alpha1.Resource
	for name, tc := range map[string]struct {
		add  resources
		want string
	}{
		"one name in both protocols": {add: resources{first, share("b", smb, top+"/a", "docs")}},
		"NFS names differ by case":   {add: resources{first, share("b", nfs, top+"/b", "Docs")}},
		"SMB names do not":           {resources{share("a", smb, top+"/a", "docs"), share("b", smb, top+"/b", "Docs")}, "demo/b: spec.fileShare.shareName: Resource a"},
		"one name twice":             {resources{first, share("b", nfs, top+"/b", "docs")}, "demo/b: spec.fileShare.shareName: Resource a"},
		"no address":                 {resources{shareOn("a", nfs, top+"/a", "a", "shop-disk")}, "must depend on an IPAddress"},
		"outside the disk":           {resources{share("a", nfs, top+"s/a", "a")}, "must depend on the disk"},
		"top of the disk":            {add: resources{share("a", nfs, top, "a")}},
		"root at the top":            {resources{with("a", options{Administrators: []string{"alice"}})}, "no client may act as root"},
		"records":                    {resources{share("a", nfs, top+"/.quorate-paths", "a")}, "holds Quorate's records"},
		"the same ids twice":         {add: resources{alice, with("b", user("Alice", 1000, 1000))}},
		"two uids of a user":         {resources{alice, with("b", user("Alice", 1001, 1000))}, "two sets of ids"},
		"two users of a uid":         {resources{alice, with("b", user("bob", 1000, 0))}, "have the id 1000"},
		"another user's derived RID": {resources{alice, with("b", user("bob", 1001, 3000))}, "the same rid"},
		"allocated uid":              {resources{with("a", user("bob", 70001, 0))}, "allocates itself"},
		"SID on one share only":      {resources{alice, with("b", options{})}, "demo/b: spec.fileShare.smb.serverSID"},
		"SID out of range":           {resources{with("a", options{ServerSID: "S-1-5-21-1-2-9999999999"})}, "not the SID of a server"},
		"forced root":                {resources{with("a", options{ForceUser: "root"})}, "has no uid"},
		"overlapping id ranges":      {resources{with("a", options{Domain: wideRange})}, "lower lastID to 69999"},
		"state directory":            {resources{share("a", nfs, top+"/.quorate-shares/smb", "a")}, "holds the file server's state"},
		"line break":                 {resources{share("a", nfs, top+"/a", "a\nb")}, "control characters"},
		"mistyped client":            {resources{badClient}, "spec.fileShare.clients[0].client"},
		"disk inside the share":      {resources{first, diskAt("inner", top+"/a/inner")}, "mounted inside the share"},
		"second disk":                {add: resources{first, extra, shareOn("b", nfs, "/srv/quorate/extra/b", "b", "extra", "shop-disk", "shop-ip")}},
		"no common disk":             {resources{first, extra, shareOn("b", nfs, "/srv/quorate/extra/b", "b", "extra", "shop-ip")}, "demo/b: spec.dependsOn: the NFS shares"},
		"XFS":                        {resources{xfs, shareOn("a", nfs, "/srv/quorate/xfs/a", "a", "xfs", "shop-ip")}, ""},
	} {
		o := good()
		o.Resources = append(o.Resources, tc.add...)
		var got []string
		for _, f := range Check(o).All() {
			got = append(got, f.Text())
		}
		if text := strings.Join(got, "\n"); !strings.Contains(text, tc.want) || tc.want == "" && text != "" {
			t.Errorf("%s: got %q, want %q", name, text, tc.want)
		}
	}
}

func TestSharesAgreeOnTheStateDisk(t *testing.T) {
	group := []*v1alpha1.Resource{
		diskAt("a-disk", "/srv/a"), diskAt("b-disk", "/srv/b"),
		shareOn("older", v1alpha1.ShareNFS, "/srv/b/x", "x", "b-disk"), shareOn("younger", v1alpha1.ShareNFS, "/srv/a/y", "y", "a-disk", "b-disk"),
	}
	for _, share := range group[2:] {
		if got := sharedisk.Mounts(share, group)[sharedisk.StateKey]; got != "/srv/b" {
			t.Errorf("%s keeps the state on %q", share.Name, got)
		}
	}
}

func TestXFSUnderNFSNeedsDirsync(t *testing.T) {
	for fsType, protocols := range map[string]map[v1alpha1.ShareProtocol]bool{
		"xfs": {v1alpha1.ShareNFS: true, v1alpha1.ShareSMB: false}, "ext4": {v1alpha1.ShareNFS: false},
	} {
		for protocol, want := range protocols {
			disk := diskAt("disk", "/srv/a")
			disk.Spec.LoopbackDisk.FSType = fsType
			if got := sharedisk.NeedsDirsync(disk, []*v1alpha1.Resource{disk, shareOn("x", protocol, "/srv/a/x", "x", "disk")}); got != want {
				t.Errorf("%s on %s: got %t", protocol, fsType, got)
			}
		}
	}
}
