package drbd

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk"
	"github.com/quorate/quorate/test/vm/guest"
)

// lastMinor makes the names, minors and ports of all nodes differ.
var lastMinor int

// node is one copy. The test plays its agent.
type node struct {
	*replicateddisk.Type
	t                       *testing.T
	inst                    *resourcetype.Instance
	peer                    *node
	minor, port             int
	loop, backing, stateDir string

	promoted, required, down bool
	discard                  string
	state                    resourcetype.InstanceState
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sh(t *testing.T, format string, args ...any) string {
	t.Helper()
	return strings.TrimSpace(guest.Run(t, "sh", "-ec", fmt.Sprintf(format, args...)))
}

func start(t *testing.T, program string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(program, args...)
	must(t, cmd.Start())
	return cmd
}

// newPair returns two nodes with blank, raw disks of 16 MiB.
func newPair(t *testing.T) (a, b *node) {
	t.Helper()
	guest.Require(t)
	t.Setenv("DM_DISABLE_UDEV", "1")
	guest.Modprobe(t, "drbd", "dm-delay")
	port := 7800 + lastMinor
	a, b = newNode(t, port), newNode(t, port)
	a.peer, b.peer = b, a
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := exec.Command("sh", "-c", "cat /proc/drbd; dmesg | tail -n 40").Output()
			t.Logf("%+v\n%+v\n%s", a.state, b.state, out)
		}
	})
	return a, b
}

func newNode(t *testing.T, port int) *node {
	t.Helper()
	lastMinor++
	name := fmt.Sprint("node", lastMinor)
	n := &node{Type: replicateddisk.New(), t: t, minor: lastMinor, port: port, stateDir: "/tmp/" + name}
	n.loop = sh(t, `mkdir -p /tmp/%[1]s/instances/uid/type; truncate -s 160M /tmp/%[1]s.img
		loop=$(losetup -f --show /tmp/%[1]s.img); dmsetup create %[1]s --table "0 32768 linear $loop 0"; echo $loop`, name)
	n.inst = &resourcetype.Instance{
		Resource: resourcetype.Identity{UID: name, Namespace: "demo", Name: "disk"},
		NodeName: name, RunDir: "/run/" + name, Log: testr.New(t),
	}
	n.use("/dev/mapper/"+name, "")
	return n
}

// use sets the spec. more are further JSON members, each after a comma.
func (n *node) use(backing, more string) {
	n.backing = backing
	n.inst.Spec = fmt.Appendf(nil, `{"replicatedDisk":{"device":%q,"minor":%d,"port":%d%s}}`, backing, n.minor, n.port, more)
}

func (n *node) device() string { return fmt.Sprint("/dev/drbd", n.minor) }

func (n *node) goal() resourcetype.Goal {
	goal := resourcetype.Goal{
		Promoted: n.promoted, MayRewind: true, Discard: n.discard, StateDir: filepath.Join(n.stateDir, "instances/uid/type"),
		Call: func(ctx context.Context, _ string, request []byte) ([]byte, error) {
			return n.peer.Serve(ctx, n.peer.inst, n.peer.goal(), n.inst.NodeName, request)
		},
	}
	for _, m := range []*node{n, n.peer} {
		goal.Peers = append(goal.Peers, resourcetype.Peer{
			Name: m.inst.NodeName, Address: netip.AddrFrom4([4]byte{127, 0, 1, byte(m.minor)}),
			Up: !m.down, Required: m != n && m.required,
		})
		if m.promoted && !m.down {
			goal.Primary = m.inst.NodeName
		}
	}
	goal.AgentStateDir = n.stateDir
	return goal
}

func (n *node) reconcile() resourcetype.InstanceState {
	n.t.Helper()
	var err error
	n.state, err = n.Reconcile(n.t.Context(), n.inst, n.goal())
	must(n.t, err)
	return n.state
}

// until reconciles both nodes until the condition holds.
func (n *node) until(what string, holds func() bool) {
	n.t.Helper()
	guest.Eventually(n.t, what, func() bool {
		time.Sleep(300 * time.Millisecond) // processes are expensive under emulation
		n.peer.reconcile()
		n.reconcile()
		return holds()
	})
}

// shows reports whether the node's two lines of /proc/drbd match.
func (n *node) shows(pattern string) bool {
	all, _ := os.ReadFile("/proc/drbd")
	own := regexp.MustCompile(fmt.Sprintf(`(?m)^ *%d: .*\n.*`, n.minor)).Find(all)
	return regexp.MustCompile(pattern).Match(own)
}

func (n *node) want(pattern string) {
	n.t.Helper()
	if !n.shows(pattern) {
		n.t.Fatalf("%s does not show %q", n.device(), pattern)
	}
}

func (n *node) await(pattern string) {
	n.t.Helper()
	guest.Eventually(n.t, pattern, func() bool { return n.shows(pattern) })
}

func (n *node) promote(forced bool) error {
	n.promoted = true
	goal := n.goal()
	goal.Create, goal.Forced = n.state.Empty, forced
	err := n.Promote(n.t.Context(), n.inst, goal)
	n.promoted = err == nil
	return err
}

// lead makes the node the primary of a mirrored disk.
func (n *node) lead() {
	n.t.Helper()
	n.peer.required = false
	n.reconcile()
	must(n.t, n.promote(false))
	n.mirror()
}

func (n *node) mirror() {
	n.t.Helper()
	n.until("the mirror", func() bool { return n.shows("cs:Connected .* ds:UpToDate/UpToDate") })
	n.peer.required = true
	n.reconcile()
}

func (n *node) terminate() error {
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Minute)
	defer cancel()
	n.promoted = false
	return n.Terminate(ctx, n.inst)
}

func (n *node) stop() {
	n.t.Helper()
	n.promoted = false
	must(n.t, n.StopInstance(n.t.Context(), n.inst, n.goal()))
}

// disconnect drops the connection. The peer keeps seeking one.
func (n *node) disconnect() {
	n.t.Helper()
	sh(n.t, "drbdsetup disconnect ipv4:127.0.1.%d:%d ipv4:127.0.1.%d:%[2]d --force", n.minor, n.port, n.peer.minor)
}

// remap replaces the table of the backing device. LOOP stands for the device below it.
func (n *node) remap(table string) {
	n.t.Helper()
	sh(n.t, "echo '%s' | dmsetup load %s; dmsetup resume --nolockfs %[2]s", strings.ReplaceAll(table, "LOOP", n.loop), n.backing)
}

func (n *node) write(text string) {
	n.t.Helper()
	sh(n.t, "echo %s | dd of=%s bs=4k conv=sync oflag=direct", text, n.device())
}

func wantText(t *testing.T, device, want string) {
	t.Helper()
	got, _, _ := strings.Cut(sh(t, "dd if=%s bs=4k count=1 iflag=direct status=none", device), "\n")
	if got != want {
		t.Fatalf("%s has %.20q, want %q", device, got, want)
	}
}
