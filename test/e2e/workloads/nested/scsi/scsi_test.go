package scsi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/go-logr/logr/testr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/container"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/test/vm/guest"
	"github.com/quorate/quorate/test/vm/machine"
)

const (
	// role is "host" in the guest, and "node" in a container there.
	role  = "QUORATE_TEST_ROLE"
	image = "quorate.test/box:1"
)

func TestMain(m *testing.M) {
	if os.Getenv(role) == "node" {
		fmt.Println(runNode())
		os.Exit(1)
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestSharedDisks(t *testing.T) {
	if os.Getenv(role) != "host" {
		runInGuest(t)
		return
	}
	guest.Modprobe(t, "overlay", "veth", "bridge")
	guest.Run(t, "sh", "-ec", "ip link add br0 type bridge; ip addr add 192.0.2.100/24 dev br0; ip link set br0 up")
	// Cached data must stay cached. With 0, the first dirty inode wakes the flusher at once, and it may write to a new device.
	guest.Run(t, "sysctl", "vm.dirty_writeback_centisecs=360000")
	guest.Softdog(t, 1)
	daemon := containertest.Start(t)
	daemon.Import(container.Namespace, containertest.Box(image))
	r := &rig{Type: container.New(daemon.Socket), cgroupRoot: cgrouptest.Root(t)}
	t.Run("device", r.testDevice)
	t.Run("directory", r.testDirectory)
	t.Run("refusals", r.testRefusals)
}

// runInGuest runs this test again in a guest, with the machine's containerd. A guest that resets fails it.
func runInGuest(t *testing.T) {
	t.Helper()
	need.Test(t, need.Built("vm", "vm"))
	dir, err := machine.Find(os.Getenv("QUORATE_BIN"))
	must(t, err)
	self, err := os.Executable()
	must(t, err)
	files := map[string]string{"test": self}
	for _, program := range []string{"containerd", "ctr", "containerd-shim-runc-v2", "runc"} {
		files[program], err = exec.LookPath(program)
		must(t, err)
	}
	var output bytes.Buffer
	result, err := machine.Run(t.Context(), machine.Spec{
		Dir: dir, Files: files, Output: &output, MemoryMB: 1536,
		Script: "chmod +x *; PATH=/payload:$PATH " + need.NoSkip + " " + role + "=host ./test -test.v -test.run '^TestSharedDisks$'",
	})
	must(t, err)
	t.Log(output.String())
	must(t, result.Err())
}

// rig runs containers for several hosts, which differ in their run directories and their SCSI initiators.
type rig struct {
	*container.Type
	cgroupRoot string
}

// node is a container that runs runNode.
type node struct {
	*resourcetype.Instance
	state string
}

func (r *rig) node(t *testing.T, runDir string, number int, disk string, change func(*v1alpha1.Container)) *node {
	t.Helper()
	n := &node{state: t.TempDir()}
	c := &v1alpha1.Container{
		Image: image, PullPolicy: v1alpha1.ContainerPullNever, Command: []string{"/payload/test"},
		Env:     []v1alpha1.EnvVar{{Name: role, Value: "node"}, {Name: "NUMBER", Value: strconv.Itoa(number)}, {Name: "DISK", Value: disk}},
		Mounts:  []v1alpha1.ContainerMount{{HostPath: "/payload", Path: "/payload", ReadOnly: true}, {HostPath: n.state, Path: stateDir}},
		Network: v1alpha1.ContainerNetworkBridged, Address: fmt.Sprintf("192.0.2.%d/24", number),
		ClusterSupport: true, SharedDisks: []v1alpha1.ContainerSharedDisk{{Device: disk}},
	}
	if change != nil {
		change(c)
	}
	spec, err := json.Marshal(v1alpha1.ResourceSpec{Type: v1alpha1.TypeContainer, ResourceParameters: v1alpha1.ResourceParameters{Container: c}})
	must(t, err)
	name := fmt.Sprintf("node-%d", number)
	n.Instance = &resourcetype.Instance{
		Resource: resourcetype.Identity{UID: "uid-" + name, Namespace: "demo", Name: name},
		Spec:     spec, CgroupRoot: r.cgroupRoot, RunDir: runDir, Log: testr.New(t),
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(name, outlog.Last(n.Instance))
		}
		must(t, r.Terminate(context.Background(), n.Instance))
	})
	return n
}

// expect waits for a report of the node.
func (n *node) expect(t *testing.T, name, want string) {
	t.Helper()
	var got []byte
	guest.Eventually(t, n.Resource.Name+" to report "+name, func() bool {
		got, _ = os.ReadFile(filepath.Join(n.state, name))
		return len(got) > 0 || outlog.Last(n.Instance) != ""
	})
	if string(got) != want {
		t.Fatalf("%s reports %s: %q, want %q", n.Resource.Name, name, got, want)
	}
}

func (r *rig) refused(t *testing.T, n *node, want string) {
	t.Helper()
	if err := r.Online(t.Context(), n.Instance); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Online() = %v, want %q", err, want)
	}
}

func neverWritten(t *testing.T, file string, number int) {
	t.Helper()
	content, err := os.ReadFile(file)
	must(t, err)
	if bytes.Contains(content, []byte(cached(number))) {
		t.Errorf("the cached data of node %d has reached the disk", number)
	}
}

// testDevice takes a LUN from a container that still has it mounted.
func (r *rig) testDevice(t *testing.T) {
	lun := guest.NewLUN(t, 32)
	paths := lun.Paths(t, 2)
	guest.Run(t, "mkfs.ext4", "-q", paths[0])
	hostA, hostB := t.TempDir(), t.TempDir()
	a := r.node(t, hostA, 1, paths[0], nil)
	must(t, r.Online(t.Context(), a.Instance))
	a.expect(t, "mounted", "proof=false earlier= watchdog=operation not permitted")

	r.refused(t, r.node(t, hostA, 3, paths[0], nil), "is in use on this host")
	r.refused(t, r.node(t, hostA, 4, paths[1], nil), "must run on different hosts")

	neverWritten(t, lun.File, 1) // the premise: node 1 could still write legitimately
	b := r.node(t, hostB, 2, paths[1], nil)
	must(t, r.Online(t.Context(), b.Instance))
	b.expect(t, "mounted", "proof=true earlier=1 watchdog=operation not permitted")

	ended, err := r.Watch(t.Context(), a.Instance)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(a.state, "sync"), nil, 0o600))
	a.expect(t, "synced", "false")
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "reset from inside") {
		t.Errorf("after a reset in the container: %v", err)
	}
	neverWritten(t, lun.File, 1)

	must(t, r.Terminate(t.Context(), b.Instance))
	guest.Eventually(t, "the file systems to be unmounted", func() bool { return !strings.Contains(guest.Run(t, "ls", "/sys/fs/ext4"), "sd") })
	neverWritten(t, lun.File, 2)
}

// testDirectory stops a container by force while it has a loopback file mounted.
func (r *rig) testDirectory(t *testing.T) {
	host, dir := t.TempDir(), t.TempDir()
	file := filepath.Join(dir, "disk.img")
	guest.Run(t, "mkfs.ext4", "-q", file, "16M")
	share := func(c *v1alpha1.Container) { c.SharedDisks = []v1alpha1.ContainerSharedDisk{{Directory: dir}} }
	for number, earlier := range []string{"", "1"} {
		n := r.node(t, host, number+1, file, share)
		must(t, r.Online(t.Context(), n.Instance))
		n.expect(t, "mounted", "proof=false earlier="+earlier+" watchdog=operation not permitted")
		neverWritten(t, file, number+1) // the premise
		must(t, r.Terminate(t.Context(), n.Instance))
		guest.Eventually(t, "the loop device to detach", func() bool { return guest.Run(t, "losetup", "--associated", file) == "" })
		neverWritten(t, file, number+1)
	}
}

func (r *rig) testRefusals(t *testing.T) {
	host, file := t.TempDir(), filepath.Join(t.TempDir(), "disk.img")
	must(t, os.WriteFile(file, nil, 0o600))
	r.refused(t, r.node(t, host, 1, file, nil), "does not enforce reservations")
	r.refused(t, r.node(t, host, 2, guest.Multipath(t, guest.NewLUN(t, 8).Paths(t, 2)...), nil), "is a multipath device")
	r.refused(t, r.node(t, host, 3, "", func(c *v1alpha1.Container) {
		c.SharedDisks, c.Devices = nil, []string{"/dev/watchdog0"}
	}), "is a watchdog")
}
