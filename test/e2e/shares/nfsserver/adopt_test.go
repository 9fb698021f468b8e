package nfsserver

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const password = "of-every-user"

func overSMB(options v1alpha1.SMBOptions) func(*v1alpha1.FileShare) {
	options.UsersSecretRef = &v1alpha1.LocalSecretReference{Name: "users"}
	return func(s *v1alpha1.FileShare) { s.Protocol, s.NFS, s.SMB = v1alpha1.ShareSMB, nil, &options }
}

func (g *group) samba(program, user, share string, args ...string) error {
	out, err := run(append([]string{program, "-s", "/dev/null", "-U", user + "%" + password, "//" + g.address + "/" + share}, args...)...)
	if strings.Contains(out, "NT_STATUS_") {
		return fmt.Errorf("%s as %s: %s", args, user, out)
	}
	return err
}

func (g *group) smb(user, share, commands string) error {
	return g.samba("smbclient", user, share, "-c", commands)
}

func (g *group) wantOwner(path, want string) {
	g.t.Helper()
	if got := g.shell("stat -c %u:%g " + path); got != want {
		g.t.Errorf("%s belongs to %s, want %s", path, got, want)
	}
}

func TestAdoptedIDs(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	g.shell("install -d -o 1000 -g 1000 -m 750 data/own; install -d -g 2000 -m 2770 data/team")
	must(t, shares.Online(ctx, g.share("data", overSMB(v1alpha1.SMBOptions{}))))
	wantError(t, g.smb("alice", "data", "ls own/*"), "ACCESS_DENIED")

	share := g.share("data", clientsOf(v1alpha1.ShareClient{Client: "alice"}, v1alpha1.ShareClient{Client: "@team"}), overSMB(v1alpha1.SMBOptions{
		Users:  []v1alpha1.SMBUser{{Name: "Alice", UID: 1000, GID: 1000}, {Name: "bob", UID: 1001}},
		Groups: []v1alpha1.SMBGroup{{Name: "team", GID: 2000, Members: []string{"bob"}}},

		UnixPermissions: true,
	}))
	must(t, shares.Maintain(ctx, share))
	must(t, errors.Join(g.smb("alice", "data", "put /etc/passwd own/f"), g.smb("bob", "data", "put /etc/passwd team/f")))
	g.wantOwner("data/own/f", "1000:1000")
	g.wantOwner("data/team/f", "1001:2000")
	wantError(t, g.smb("bob", "data", "ls own/*"), "ACCESS_DENIED")
	wantError(t, g.smb("alice", "data", "ls team/*"), "ACCESS_DENIED")

	must(t, shares.Online(ctx, g.share("nfs", at(g.mount+"/data"))))
	mustRun(t, "nfs-cat", g.url(4, "nfs/own/f")+"&uid=1000&gid=1000")

	must(t, errors.Join(shares.Offline(ctx, share), shares.Online(ctx, g.share("other", overSMB(v1alpha1.SMBOptions{})))))
	must(t, g.smb("alice", "other", "put /etc/passwd f"))
	g.wantOwner("other/f", "1000:1000")

	clients := clientsOf(v1alpha1.ShareClient{Client: "alice"}, v1alpha1.ShareClient{Client: "bob", Access: v1alpha1.ShareReadOnly})
	for user, owner := range map[string]string{"www-data": "33:33", "nobody": "65534:65534"} {
		forced := overSMB(v1alpha1.SMBOptions{ForceUser: user, Users: []v1alpha1.SMBUser{{Name: "www-data", UID: 33, GID: 33}}})
		must(t, errors.Join(shares.Online(ctx, g.share(user, forced, clients)), g.smb("alice", user, "put /etc/passwd f"), g.smb("bob", user, "ls")))
		g.wantOwner(user+"/f", owner)
		wantError(t, g.smb("bob", user, "put /etc/passwd g"), "ACCESS_DENIED")
		wantError(t, g.smb("carol", user, "ls"), "ACCESS_DENIED")
	}
}

// formerServer runs a plain Samba with the default account database, on which alice gives bob access to a file by a Windows ACL.
// It prints the server's SID. Samba numbers alice 1000 and bob 1001.
const formerServer = `mkdir -m 777 data; mkdir old; cd old
printf '%s:x:%d:%d::/:/bin/false\n' root 0 0 nobody 65534 65534 alice 1500 1500 bob 1501 1501 >passwd
printf '%s:x:%d:\n' root 0 nogroup 65534 >group
mount=$(mktemp -d /run/old.XXX); mount --bind .. $mount; trap 'kill $!; umount -l $mount' EXIT
{ echo '[global]'
  for key in 'private dir' 'ncalrpc dir' 'state directory' 'cache directory' 'lock directory' 'pid directory'; do echo "$key = $mount/old"; done
  printf '%s\n' "log file = $mount/old/log" 'smb ports = 445' 'netbios name = old' 'interfaces = ` + second + `' 'bind interfaces only = yes'
  printf '%s\n' '[data]' "path = $mount/data" 'read only = no' 'vfs objects = acl_xattr'; } >conf
mount --bind passwd /etc/passwd; mount --bind group /etc/group
for user in alice bob; do printf 'x\nx\n' | pdbedit -s conf -t -a $user >/dev/null 2>&1; done
sid=$(net -s conf getlocalsid | sed 's/.* //')
smbd -F -s $PWD/conf >/dev/null 2>&1 &
client='-s /dev/null -U alice%x //` + second + `/data'
for try in $(seq 200); do smbclient $client -c 'put /etc/passwd f' >/dev/null 2>&1 && break; sleep 0.1; done
smbcacls $client f --sddl --set "D:P(A;;0x1f01ff;;;$sid-1000)(A;;0x1200a9;;;$sid-1001)" --domain-sid $sid
echo $sid`

func TestWindowsACLsOfAFormerServer(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	sid := mustRun(t, "unshare", "--mount", "--wd", g.mount, "sh", "-ec", formerServer)
	withRIDs := func(alice, bob int32) *resourcetype.Instance {
		users := []v1alpha1.SMBUser{{Name: "alice", UID: 1500, GID: 1500, RID: alice}, {Name: "bob", UID: 1501, RID: bob}}
		return g.share("data", overSMB(v1alpha1.SMBOptions{ServerSID: sid, Users: users}))
	}
	must(t, shares.Online(ctx, withRIDs(1001, 1007)))
	wantError(t, g.smb("bob", "data", "get f /dev/null"), "ACCESS_DENIED")
	share := withRIDs(1000, 1001)
	must(t, shares.Maintain(ctx, share))
	for range 2 {
		must(t, errors.Join(g.smb("alice", "data", "put /etc/group f"), g.smb("bob", "data", "get f /dev/null")))
		wantError(t, g.smb("bob", "data", "put /etc/group f"), "ACCESS_DENIED")
		wantError(t, g.smb("carol", "data", "get f /dev/null"), "ACCESS_DENIED")
		must(t, errors.Join(shares.Offline(ctx, share), shares.Online(ctx, share)))
	}
	g.refused(g.share("other", overSMB(v1alpha1.SMBOptions{ServerSID: "S-1-5-21-1-2-3"})), g.mount+"/.quorate-shares/smb/ to start")
}

func TestTopOfADisk(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	g.shell("chmod 777 .; ln -s .quorate-shares alias")
	smb, nfs := g.share("smb", at(g.mount), overSMB(v1alpha1.SMBOptions{})), g.share("nfs", at(g.mount))
	must(t, shares.Online(ctx, smb))
	g.refused(nfs, "chmod +t")
	for _, command := range []string{"ls .quorate-*", "rename .quorate-shares x", "rename .QUORATE-PATHS x", "get alias/smb/identity.json -"} {
		wantError(t, g.smb("alice", "smb", command), "NT_STATUS_")
	}
	g.shell("chmod +t .")
	must(t, errors.Join(shares.Online(ctx, nfs), g.put(4, "nfs/f"), shares.Maintain(ctx, nfs), g.smb("alice", "smb", "put /etc/passwd g")))
	_, err := run("nfs-cat", g.url(4, "nfs/.quorate-shares/smb/identity.json"))
	wantError(t, err, "ACCES")
}

func TestLargeResourceFork(t *testing.T) {
	g := newGroup(t, first)
	g.shell("head -c 1M /dev/urandom >fork; echo zone >small")
	must(t, shares.Online(t.Context(), g.share("mac", overSMB(v1alpha1.SMBOptions{AppleDouble: true}))))
	must(t, g.smb("alice", "mac", "lcd "+g.mount+"; put small a; put fork a:AFP_Resource; put small a:Zone.Identifier; rename a b"))
	must(t, g.smb("bob", "mac", "lcd "+g.mount+"; get b:AFP_Resource fork2; get b:Zone.Identifier small2; rm b"))
	g.shell("cmp fork fork2; cmp small small2; rmdir mac")
}
