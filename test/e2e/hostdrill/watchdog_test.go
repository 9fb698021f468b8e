package hostdrill

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/vm/machine"
)

const (
	guest = "guest"

	// notReady are all nodes: the lab's own hosts have no watchdog, and the guest lacks the disk of a standalone cluster's API.
	notReady = "--ignore=node-a,node-b,guest"

	// slowCluster suits an emulated host.
	slowCluster = `{"spec": {"heartbeat": {"interval": "1s", "threshold": 10}, "selfFence": {"timeout": "8s", "watchdogDevice": "/dev/watchdog0"}}}`
	// lateBy is how long after its timeout the late watchdog resets the guest.
	lateBy = 6 * time.Second

	guestNode = `apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: guest}
spec:
  clusterName: demo
  votes: 0
  addresses: [{network: hb, address: 10.77.1.24}, {network: lan, address: 10.77.2.24}]`

	loadTimer = "modprobe i6300esb"
	// loadBMC links the driver's only device to the name in slowCluster.
	loadBMC = "modprobe ipmi_si; modprobe ipmi_watchdog; ln -s watchdog /dev/watchdog0"

	// bootScript takes the command that loads the watchdog. It has the settings that test/e2e/replicated/drbd explains.
	bootScript = `hostname guest
%s
mkdir -p /var/lib/quorate /run/quorate
mount /dev/vdc /var/lib/quorate
echo 1000000 >/proc/$$/timerslack_ns
export GOGC=400 GODEBUG=asyncpreemptoff=1
./quorate-agent guardian --run-dir /run/quorate --cgroup-root /sys/fs/cgroup/quorate &
until [ -s /run/quorate/guardian.pid ]; do sleep 1; done
echo +cpu >/sys/fs/cgroup/cgroup.subtree_control
mkdir /sys/fs/cgroup/agent
echo $$ >/sys/fs/cgroup/agent/cgroup.procs
while :; do
  ./quorate-agent run --node guest --cluster demo --kubeconfig kubeconfig --cgroup-root /sys/fs/cgroup/quorate
done`
)

// TestWatchdogs drills an emulated host with QEMU's BMC, and then with its i6300esb. The host joins a cluster of the lab's form
// of installation, but its own agent is the plain program.
func TestWatchdogs(t *testing.T) {
	suite := e2etest.Suite{
		Options: lab.Options{Name: "watchdogs", Hosts: 2}, SampleFiles: []string{"two-node/00-cluster.yaml", "two-node/10-nodes.yaml"},
		ForeignHosts: []string{guest}, Timeout: 25 * time.Minute, Patience: 4 * time.Minute,
	}
	c := e2etest.Up(t, suite).Begin(t)
	publishAPI(c, lab.Client)
	c.Patch(c.DemoCluster(), slowCluster)
	cluster := c.DemoCluster()
	c.Edit(cluster, func() { // TestDrill covers the loss of a single network, which takes a minute under emulation
		for i, network := range cluster.Spec.Networks {
			if network.Name == "hb" {
				cluster.Spec.Networks[i].Role = v1alpha1.NetworkNone
			}
		}
	})
	c.Apply(guestNode)
	boots := bootGuest(c)

	for _, tc := range []struct {
		name, device, verdict string
		code                  int
		// boots counts the guest's boots after the drill.
		boots int32
	}{
		{"sound BMC", "IPMI", "Passed: the watchdog reset the host", exitIncomplete, 2},
		{"sound", "i6300ESB timer", "Passed: the watchdog reset the host", exitIncomplete, 3},
		{"late", "i6300ESB timer", "Failed: the watchdog is late", exitFailed, 4},
		{"dead", "i6300ESB timer", "Failed: the watchdog is dead", exitFailed, 4},
	} {
		c.Step(tc.name, func(c *e2etest.Test) {
			c.AwaitNode(guest, "has an armed watchdog", func(n *v1alpha1.Node) bool {
				return n.Status.Agent != nil && n.Status.Agent.Guards != nil && n.Status.Agent.Guards.Watchdog
			})
			awaitDrillable(c, "node/"+guest, notReady)

			r := drill(c, "node/"+guest, "--yes", notReady)
			r.want(c, tc.code, map[string]string{"watchdog": tc.verdict, "disk": "Skipped: --storage", "fencing": "Skipped: no fencing levels"})
			if host := r.Result.Host; host.Watchdog != tc.device || host.Model == "" || host.Firmware == "" {
				c.Errorf("the report describes the host as %+v", host)
			}
			wantRestored(c, guest)
			if boots.Load() != tc.boots {
				c.Errorf("the guest has booted %d times, want %d", boots.Load(), tc.boots)
			}
		})
		if c.Failed() {
			return
		}
	}
}

// bootGuest runs the guest until the test ends, and returns the number of its boots. The BMC is its watchdog in the first
// boot. The i6300esb is sound in the second, late in the third and dead in the fourth.
func bootGuest(c *e2etest.Test) *atomic.Int32 {
	spec := guestSpec(c)
	boots := &atomic.Int32{}
	ctx, stop := context.WithCancel(c.Ctx)
	var running sync.WaitGroup
	c.Cleanup(func() {
		stop()
		running.Wait()
	})

	running.Go(func() {
		for ctx.Err() == nil && boots.Load() < 4 {
			power, reset := context.WithCancel(ctx)
			switch boots.Add(1) {
			case 1:
				spec.BMC, spec.Script = true, fmt.Sprintf(bootScript, loadBMC)
			case 2:
				spec.BMC, spec.WatchdogDevice, spec.Script = false, true, fmt.Sprintf(bootScript, loadTimer)
			case 3:
				spec.OnWatchdog = func() { time.AfterFunc(lateBy, reset) }
			case 4:
				spec.OnWatchdog = func() {}
			}
			result, err := machine.Run(power, spec)
			reset()
			c.Logf("boot %d of the guest has ended: %s, %v", boots.Load(), result.End, err)
		}
	})
	return boots
}

func guestSpec(c *e2etest.Test) machine.Spec {
	bin := os.Getenv("QUORATE_BIN")
	dir, err := machine.Find(bin)
	c.Must(err)
	log, err := os.Create(c.LogFile(c.Hosts[0], guest))
	c.Must(err)
	c.Cleanup(func() { _ = log.Close() })

	server := "server: https://10.77.3.1:6443"
	if e2etest.Form() == form.Standalone {
		server = "server: https://10.77.2.10:6443"
	}
	kubeconfig := filepath.Join(c.TempDir(), "kubeconfig")
	credentials := regexp.MustCompile(`server: .*`).ReplaceAllString(c.ReadFile(c.AdminKubeconfig()), server)
	c.Must(os.WriteFile(kubeconfig, []byte(credentials), 0o600))
	state := filepath.Join(c.TempDir(), "state.img")
	c.Must(exec.CommandContext(c.Ctx, "mkfs.ext4", "-q", state, "64M").Run())

	spec := machine.Spec{
		Dir: dir, Output: log, Limit: time.Hour, Disks: []string{state},
		Files: map[string]string{"quorate-agent": filepath.Join(bin, "quorate-agent"), "kubeconfig": kubeconfig},
	}
	for i, network := range []string{"hb", "lan", "mgmt"} {
		tap, err := c.Tap(network)
		c.Must(err)
		c.Cleanup(func() { _ = tap.Close() })
		spec.NICs = append(spec.NICs, machine.NIC{Tap: tap, Address: netip.MustParsePrefix(fmt.Sprintf("10.77.%d.24/24", i+1))})
	}
	return spec
}
