package nfsserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare"
)

const noReconnect = "&autoreconnect=0"

func TestOtherSharesAreUndisturbed(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	steady, other := g.share("steady"), g.share("other")
	g.together(shares.Online, steady)
	server := g.processes()
	clients := []func(){g.read(3, "steady", noReconnect), g.read(4, "steady", noReconnect)}

	must(t, shares.Online(ctx, other))
	must(t, g.put(4, "other/a"))
	must(t, shares.Maintain(ctx, g.share("other", clientsOf(v1alpha1.ShareClient{Client: first, Access: v1alpha1.ShareReadOnly}))))
	wantError(t, g.put(4, "other/b"), "ROFS")
	must(t, shares.Offline(ctx, other))
	wantError(t, g.list(4, "other"), "NOENT")
	must(t, shares.Online(ctx, other))
	must(t, os.RemoveAll(g.mount+"/other"))
	wantError(t, shares.IsAlive(ctx, other), "is now missing")
	must(t, shares.Terminate(ctx, other))
	must(t, os.Remove(g.mount+"/.quorate-paths/other"))
	must(t, shares.Online(ctx, other))
	must(t, g.put(3, "other/c"))

	must(t, fileshare.New().Adopt(ctx, steady))
	for _, finish := range clients {
		finish()
	}
	if now := g.processes(); !slices.Equal(now, server) {
		t.Errorf("the server's processes changed from %v to %v", server, now)
	}
	g.together(shares.Offline, steady, other)
	mustRun(t, "umount", g.mount)
}

// TestHandlesSurviveAMove: the shares start in another order, on another device, while clients keep asking.
func TestHandlesSurviveAMove(t *testing.T) {
	for _, fsType := range []string{"ext4", "xfs"} {
		t.Run(fsType, func(t *testing.T) { handlesSurviveAMove(t, fsType) })
	}
}

func handlesSurviveAMove(t *testing.T, fsType string) {
	g := newGroup(t, first)
	g.mount = newDisk(t, fsType, "320M", "defaults")
	a, b := g.share("a"), g.share("b")
	g.together(shares.Online, a, b)
	clients := []func(){g.read(3, "a", ""), g.read(3, "b", "")}
	if err := shares.Maintain(t.Context(), a); fsType == "xfs" {
		wantError(t, err, "add dirsync")
	} else {
		must(t, err)
	}
	device := mustRun(t, "stat", "-c", "%d", g.mount)
	g.together(shares.Offline, a, b)
	mustRun(t, "sh", "-ec", `other=$(losetup -f --show "$0.img"); trap "losetup -d $other" EXIT
		umount "$0"; blockdev --flushbufs $other; mount -o dirsync $other "$0"`, g.mount)
	if mustRun(t, "stat", "-c", "%d", g.mount) == device {
		t.Fatal("the disk has the same device number")
	}
	missing := make(chan error, 1)
	go func() {
		for t.Context().Err() == nil {
			if conn, err := net.Dial("tcp", first+":2049"); err == nil {
				conn.Close()
				missing <- g.list(4, "a")
				return
			}
			time.Sleep(time.Millisecond)
		}
	}()
	g.together(shares.Online, b, a)
	must(t, errors.Join(<-missing, shares.Maintain(t.Context(), a)))
	for _, finish := range clients {
		finish()
	}
}

func TestSharesStopTogether(t *testing.T) {
	g := newGroup(t, first)
	a, b := g.share("a"), g.share("b")
	g.together(shares.Online, a, b)
	a.Peers = []string{"b"}
	stopped := make(chan error)
	go func() { stopped <- shares.Offline(t.Context(), a) }()
	for range 5 {
		must(t, g.list(4, "a"))
	}
	must(t, errors.Join(shares.Offline(t.Context(), b), <-stopped))
	if left := g.processes(); len(left) > 0 {
		t.Errorf("processes %v are left", left)
	}
}

func clientsOf(clients ...v1alpha1.ShareClient) func(*v1alpha1.FileShare) {
	return func(s *v1alpha1.FileShare) { s.Clients = clients }
}

func TestAccess(t *testing.T) {
	g := newGroup(t, first)
	type client = v1alpha1.ShareClient
	const denied, readOnly = "denied", "read-only"
	for name, tc := range map[string]struct {
		edit func(*v1alpha1.FileShare)
		want string // the owner of a file that root creates
	}{
		"default":     {func(*v1alpha1.FileShare) {}, "65534:65534"},
		"no-squash":   {func(s *v1alpha1.FileShare) { s.NFS.Squash = v1alpha1.SquashNone }, "0:0"},
		"anonymous":   {func(s *v1alpha1.FileShare) { s.NFS.AnonymousUID, s.NFS.AnonymousGID = new(int64(4e9)), new(int64(8)) }, "4000000000:8"},
		"own-squash":  {clientsOf(client{Client: "10.77.9.0/24", Squash: v1alpha1.SquashNone}), "0:0"},
		"everybody":   {clientsOf(client{Client: "::/0"}, client{Client: "0.0.0.0/0"}), "65534:65534"},
		"unlisted":    {clientsOf(client{Client: second}, client{Client: "localhost"}, client{Client: "fd00:1::/64"}), denied},
		"first-match": {clientsOf(client{Client: first, Access: v1alpha1.ShareReadOnly}, client{Client: "10.0.0.0/8"}), readOnly},
	} {
		must(t, shares.Online(t.Context(), g.share(name, tc.edit)))
		for _, version := range []int{3, 4} {
			file, got := fmt.Sprint(name, "/", version), denied
			err := g.put(version, file)
			if err == nil {
				got = mustRun(t, "stat", "-c", "%u:%g", g.mount+"/"+file)
			} else if g.list(version, name) == nil {
				got = readOnly
			}
			if got != tc.want {
				t.Errorf("%s over NFSv%d: got %s, want %s; writing: %v", name, version, got, tc.want, err)
			}
		}
	}
	must(t, shares.Online(t.Context(), g.share("all", func(s *v1alpha1.FileShare) { s.NFS = &v1alpha1.NFSOptions{Squash: v1alpha1.SquashAll} })))
	mustRun(t, "nfs-cp", "/etc/passwd", g.url(4, "all/f")+"&uid=1000&gid=1000")
	if owner := mustRun(t, "stat", "-c", "%u", g.mount+"/all/f"); owner != "65534" || g.list(3, "all") == nil {
		t.Errorf("a file belongs to %s, or NFSv3 works without version3", owner)
	}
	unprivileged := []string{"setpriv", "--reuid=1000", "nfs-ls", g.url(4, "default")}
	if _, err := run(unprivileged...); err == nil {
		t.Error("a client on an unprivileged port was accepted")
	}
	must(t, shares.Maintain(t.Context(), g.share("default", func(s *v1alpha1.FileShare) { s.NFS.UnprivilegedPorts = true })))
	mustRun(t, unprivileged...)
}

func TestBadInput(t *testing.T) {
	g := newGroup(t, first)
	must(t, shares.Online(t.Context(), g.share("good")))
	finish := g.read(4, "good", noReconnect)
	must(t, os.Symlink("good", g.mount+"/link"))
	path := func(p string) func(*v1alpha1.FileShare) { return func(s *v1alpha1.FileShare) { s.Path = p } }
	for want, edit := range map[string]func(*v1alpha1.FileShare){
		"is on no disk":       path(t.TempDir()),
		"is a symbolic link":  path(g.mount + "/link/below"),
		"the top directory":   func(s *v1alpha1.FileShare) { s.Path, s.NFS.Squash = g.mount, v1alpha1.SquashNone },
		"choose another dir":  path(g.mount + "/.quorate-shares/nfs"),
		"ends in a backslash": path(g.mount + `/a\`),
		"is in use by":        func(s *v1alpha1.FileShare) { s.ShareName = "good" },
		"at most 255 bytes":   func(s *v1alpha1.FileShare) { s.ShareName = strings.Repeat("𝄞", 80) },
		"is not an address":   clientsOf(v1alpha1.ShareClient{Client: "*; } EXPORT {"}),
	} {
		bad := g.share("bad", edit)
		err := shares.Online(t.Context(), bad)
		if wantError(t, err, want); !resourcetype.IsConfined(err) {
			t.Errorf("the group would fail over for: %v", err)
		}
		must(t, shares.Terminate(t.Context(), bad))
	}
	must(t, os.Symlink(g.mount, g.mount+"-link"))
	linked := g.share("linked", path(g.mount+"-link/linked"))
	linked.Disks["link"] = g.mount + "-link"
	wantError(t, shares.Online(t.Context(), linked), "a mountPath without one")
	const name, directory = "l'été 100% #1 {x}", `say "a\"; } %include b`
	must(t, shares.Online(t.Context(), g.share(name, path(g.mount+"/"+directory))))
	must(t, g.put(4, name+"/f"))
	mustRun(t, "test", "-s", g.mount+"/"+directory+"/f")
	finish()
}

func TestSubdirectories(t *testing.T) {
	g := newGroup(t, first)
	for i := range 1000 {
		must(t, os.MkdirAll(fmt.Sprint(g.mount, "/home/user", i), 0o755))
	}
	home := g.share("home", func(s *v1alpha1.FileShare) { s.Subdirectories = true })
	began := time.Now()
	must(t, shares.Online(t.Context(), home))
	t.Logf("1,000 subdirectories were online after %s", time.Since(began))
	must(t, g.list(4, "user999"))
	_, err := shares.Watch(t.Context(), home)
	must(t, err)
	finish := g.read(4, "home", noReconnect)

	mustRun(t, "sh", "-ec", `cd "$0"; ln -s / link; mkdir 'a;b' home; rmdir user1 user2; mkdir user2 new; touch user2/again`, g.mount+"/home")
	eventually(t, func() error {
		_, err := run("nfs-cat", g.url(4, "user2/again"))
		return errors.Join(err, g.list(4, "new"))
	})
	wantError(t, shares.Maintain(t.Context(), home), "not shared (2)")
	wantError(t, g.list(4, "user1"), "NOENT")
	wantError(t, g.list(4, "link"), "NOENT")
	if flags := mustRun(t, "lsattr", "-d", g.mount+"/home/user7"); !strings.Contains(strings.Fields(flags)[0], "D") {
		t.Errorf("an existing directory is not synchronous: %s", flags)
	}
	finish()
}

func TestTwoGroupsOnOneHost(t *testing.T) {
	one, two, six := newGroup(t, first), newGroup(t, second), newGroup(t, sixth)
	started := make(chan error)
	for _, g := range []*group{one, two, six} {
		go func() { started <- shares.Online(t.Context(), g.share("data")) }()
	}
	must(t, errors.Join(<-started, <-started, <-started))
	must(t, errors.Join(one.put(3, "data/f"), two.put(4, "data/f")))
	must(t, errors.Join(shares.Offline(t.Context(), one.share("data")), shares.Offline(t.Context(), six.share("data"))))
	must(t, two.put(3, "data/g"))
}

func TestSecondDiskGoesOffline(t *testing.T) {
	g, extra := newGroup(t, first), newDisk(t, "ext4", "64M", "defaults")
	far := g.share("far", func(s *v1alpha1.FileShare) { s.Path = extra + "/far" })
	far.Disks["extra"], far.Disks["/state"] = extra, g.mount
	g.together(shares.Online, far, g.share("near"))
	must(t, g.put(3, "far/f"))
	must(t, g.put(4, "far/g"))
	finish := g.read(4, "near", noReconnect)
	must(t, shares.Offline(t.Context(), far))
	mustRun(t, "umount", extra)
	wantError(t, shares.Online(t.Context(), far), "no disk is mounted")
	mustRun(t, "mount", "-o", "loop", extra+".img", extra)
	must(t, shares.Online(t.Context(), far))
	must(t, g.put(4, "far/h"))
	finish()
}

func TestServerDies(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	a, b := g.share("a"), g.share("b")
	g.together(shares.Online, a, b)
	must(t, g.list(4, "a")) // an NFSv4.0 client, for which the next server waits a whole grace period
	failed, err := shares.Watch(ctx, b)
	must(t, err)
	must(t, syscall.Kill(g.process("ganesha.nfsd"), syscall.SIGKILL))
	wantError(t, <-failed, "has exited")
	wantError(t, shares.Adopt(ctx, a), "has exited")
	must(t, errors.Join(shares.Terminate(ctx, a), shares.Terminate(ctx, b)))

	mustRun(t, "sh", "-c", `cat /dev/zero >"$0"; sync -f "$0"`, g.mount+"/fills-the-disk")
	g.together(shares.Online, a, b)
	_, err = run("nfs-cat", g.url(4, "a/missing"))
	wantError(t, err, "GRACE")
	must(t, errors.Join(shares.LooksAlive(ctx, a), shares.IsAlive(ctx, a)))

	path, _ := shares.FreezerPath(a)
	must(t, cgroup.At(path).Freeze())
	brief, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	eventually(t, func() error {
		if frozen, err := cgroup.At(path).Frozen(); !frozen {
			return errors.Join(errors.New("not frozen"), err)
		}
		return nil
	})
	wantError(t, shares.LooksAlive(brief, a), "deadline")
	must(t, shares.Terminate(ctx, a))
	if left := g.processes(); len(left) > 0 {
		t.Errorf("processes %v of a frozen server are left", left)
	}
}

func TestHostServerHoldsThePort(t *testing.T) {
	g := newGroup(t, first)
	share := g.share("data")
	if problems := shares.Check(t.Context(), share.Spec); len(problems) > 0 {
		t.Fatal(problems)
	}
	listener, err := net.Listen("tcp", ":2049")
	must(t, err)
	defer listener.Close()
	if problems := shares.Check(t.Context(), share.Spec); len(problems) != 1 || problems[0].Object != "NFS/2049" {
		t.Errorf("got problems %v", problems)
	}
	wantError(t, shares.Online(t.Context(), share), "systemctl disable")
}

func TestSeveralAddresses(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	share := g.share("data", clientsOf(v1alpha1.ShareClient{Client: first}, v1alpha1.ShareClient{Client: second}))
	g.together(shares.Online, share)
	finish := g.read(4, "data", noReconnect)
	reaches := func(address string) bool {
		conn, err := net.Dial("tcp", net.JoinHostPort(address, "2049"))
		return err == nil && conn.Close() == nil
	}
	if reaches(second) {
		t.Fatal("the server listens on a foreign address")
	}
	share.Addresses = append(share.Addresses, netip.MustParseAddr(second), netip.MustParseAddr(sixth), netip.MustParseAddr("10.77.9.99"))
	must(t, shares.Maintain(ctx, share))
	other := &group{t: t, address: second}
	must(t, errors.Join(other.put(3, "data/a"), other.put(4, "data/b")))
	mustRun(t, "rpcinfo", "-T", "tcp6", "-a", sixth+".8.1", "100003", "4")

	listens := func(address string) bool { return mustRun(t, "ss", "-Htln", "src", address+":2049") != "" }
	if !listens(second) || !listens("["+sixth+"]") {
		t.Error("tickle ACKs find no listener on a further address")
	}

	share.Addresses = slices.Delete(share.Addresses, 1, 2)
	must(t, shares.Maintain(ctx, share))
	if listens(second) || reaches(second) || !reaches(sixth) {
		t.Error("the wrong address was removed")
	}
	finish()
	must(t, errors.Join(shares.Offline(ctx, share), shares.Online(ctx, share)))
	if !reaches(sixth) || shares.Offline(ctx, share) != nil || reaches(sixth) {
		t.Error("the second address does not start and stop with the server")
	}
}
