package nfsserver

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare"
)

const (
	inside  = "QUORATE_TEST_IN_NAMESPACES"
	timeout = time.Minute
	// The addresses exist only on the loopback interface of the test's namespace.
	first, second, sixth = "10.77.9.1", "10.77.9.2", "fd00:77:9::1"
)

var shares = fileshare.New()

func TestMain(m *testing.M) {
	if os.Getenv(inside) != "" {
		shares.UseSecrets(func(context.Context, string, string) (map[string][]byte, error) {
			return map[string][]byte{"alice": []byte(password), "bob": []byte(password), "carol": []byte(password)}, nil
		})
		os.Exit(m.Run())
	}
	need.Package(need.Network, need.Binaries, need.Programs("ganesha.nfsd", "rpcbind", "nfs-cp", "smbd", "smbclient", "setfacl"))
	// Ganesha rejects Bind_Addr of a family in which the host has loopback addresses only.
	setup := fmt.Sprintf(`mount -t tmpfs tmpfs /run; ip link set lo up; for a in %s %s %s; do ip address add $a dev lo; done
		rpcbind -f & trap "kill $!" EXIT; until rpcinfo >/dev/null 2>&1; do sleep 0.05; done; "$@"`, first, second, sixth)
	cmd := exec.Command("sh", append([]string{"-ec", setup, "sh"}, os.Args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), inside+"=1"), os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS}
	if err := cmd.Run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got error %v, want one with %q", err, text)
	}
}

func run(command ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%v: %w: %s", command, err, out)
	}
	return string(out), err
}

func mustRun(t *testing.T, command ...string) string {
	t.Helper()
	out, err := run(command...)
	must(t, err)
	return strings.TrimSpace(out)
}

func eventually(t *testing.T, check func() error) {
	t.Helper()
	for deadline := time.Now().Add(timeout); check() != nil; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			must(t, check())
		}
	}
}

// group is a file server with an ext4 disk.
type group struct {
	t                               *testing.T
	address, mount, runDir, cgroups string
}

func newGroup(t *testing.T, address string) *group {
	g := &group{t: t, address: address, mount: newDisk(t, "ext4", "64M", "defaults"), runDir: "/run/quorate"}
	g.cgroups = cgrouptest.Root(t)
	t.Cleanup(func() {
		if log, _ := os.ReadFile(g.logPath()); t.Failed() {
			t.Logf("the server's log ends with:\n%s", log[max(0, len(log)-3000):])
		}
	})
	return g
}

func newDisk(t *testing.T, fsType, size, options string) (mount string) {
	mount = filepath.Join(t.TempDir(), "disk")
	mustRun(t, "sh", "-ec", `mkdir "$0"; truncate -s $2 "$0.img"; mkfs.$1 -q "$0.img"; mount -o loop,$3 "$0.img" "$0"`, mount, fsType, size, options)
	t.Cleanup(func() { _ = syscall.Unmount(mount, syscall.MNT_DETACH) })
	return mount
}

func (g *group) name() string { return filepath.Base(g.cgroups) }

// share returns a resource that shares the directory of its name, with NFSv3 too.
func (g *group) share(name string, edits ...func(*v1alpha1.FileShare)) *resourcetype.Instance {
	spec := &v1alpha1.FileShare{
		Protocol: v1alpha1.ShareNFS, Path: g.mount + "/" + name, ShareName: name, NFS: &v1alpha1.NFSOptions{Version3: true, LeaseSeconds: new(int32(10))},
	}
	for _, edit := range edits {
		edit(spec)
	}
	raw, err := json.Marshal(v1alpha1.ResourceSpec{ResourceParameters: v1alpha1.ResourceParameters{FileShare: spec}})
	must(g.t, err)
	return &resourcetype.Instance{
		Type: fileshare.Name, Resource: resourcetype.Identity{UID: name, Namespace: "test", Name: name}, Spec: raw,
		Group:     resourcetype.Identity{UID: g.name(), Namespace: "test", Name: g.name()},
		Addresses: []netip.Addr{netip.MustParseAddr(g.address)}, Disks: map[string]string{"disk": g.mount},
		CgroupRoot: g.cgroups, RunDir: g.runDir, Log: logr.Discard(), SaveData: func(any) error { return nil },
	}
}

// together runs an operation on resources that are each other's peers, each a moment after the one before.
func (g *group) together(op func(context.Context, *resourcetype.Instance) error, all ...*resourcetype.Instance) {
	g.t.Helper()
	var running sync.WaitGroup
	for i, inst := range all {
		own := *inst
		for _, peer := range all {
			if peer != inst {
				own.Peers = append(own.Peers, peer.Resource.UID)
			}
		}
		running.Go(func() {
			time.Sleep(time.Duration(i) * 500 * time.Millisecond)
			if err := op(g.t.Context(), &own); err != nil {
				g.t.Error(err)
			}
		})
	}
	if running.Wait(); g.t.Failed() {
		g.t.FailNow()
	}
}

func (g *group) processes() []int {
	pids, err := cgroup.At(g.cgroups).Processes()
	must(g.t, err)
	return pids
}

func (g *group) process(name string) int {
	g.t.Helper()
	for _, pid := range g.processes() {
		if comm, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); string(comm) == name+"\n" {
			return pid
		}
	}
	g.t.Fatalf("%s is not running", name)
	return 0
}

// shell runs a script in the top directory of the disk.
func (g *group) shell(script string) string {
	g.t.Helper()
	return mustRun(g.t, "sh", "-ec", `cd "$0"; `+script, g.mount)
}

// refused requires that a share does not start, and that its group would not fail over for it.
func (g *group) refused(share *resourcetype.Instance, text string) {
	g.t.Helper()
	err := shares.Online(g.t.Context(), share)
	if wantError(g.t, err, text); !resourcetype.IsConfined(err) {
		g.t.Errorf("the group would fail over for: %v", err)
	}
	must(g.t, shares.Terminate(g.t.Context(), share))
}

func (g *group) url(version int, path string) string {
	return fmt.Sprintf("nfs://%s/%s?version=%d", g.address, path, version)
}

func (g *group) put(version int, path string) error {
	_, err := run("nfs-cp", "/etc/passwd", g.url(version, path))
	return err
}

func (g *group) list(version int, path string) error {
	_, err := run("nfs-ls", g.url(version, path))
	return err
}

// read has a client open a large file of a share. The client stalls with the file open until finish reads and checks the rest.
func (g *group) read(version int, share, options string) (finish func()) {
	g.t.Helper()
	content, name := make([]byte, 8<<20), share+"/"+rand.Text()
	rand.Read(content)
	must(g.t, os.WriteFile(g.mount+"/"+name, content, 0o644))
	ctx, cancel := context.WithTimeout(g.t.Context(), timeout)
	g.t.Cleanup(cancel)
	var errors bytes.Buffer
	cmd := exec.CommandContext(ctx, "nfs-cat", g.url(version, name)+options)
	cmd.Stderr = &errors
	out, err := cmd.StdoutPipe()
	must(g.t, err)
	must(g.t, cmd.Start())
	head := make([]byte, 1)
	_, err = io.ReadFull(out, head)
	must(g.t, err)
	return func() {
		g.t.Helper()
		rest, _ := io.ReadAll(out)
		rest = bytes.ReplaceAll(rest, []byte("reconnect reset waitpdu queues\n"), nil) // libnfs 5 prints this among the data
		if err := cmd.Wait(); err != nil || !bytes.Equal(append(head, rest...), content) {
			g.t.Fatalf("the NFSv%d client of %s read %d of %d bytes: %v %s", version, share, 1+len(rest), len(content), err, &errors)
		}
	}
}
