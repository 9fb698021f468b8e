package storage

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/genericapplication"
	"github.com/quorate/quorate/pkg/resourcetype/physicaldisk"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/test/vm/guest"
)

const clusterID = "abcdef0123456789"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// mountPoint returns a path that is unmounted when the test ends.
func mountPoint(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "mnt")
	t.Cleanup(func() {
		for unix.Unmount(path, unix.MNT_DETACH) == nil {
		}
	})
	return path
}

// diskSpec is the spec of an ext4 disk; more are further JSON members of physicalDisk, each after a comma.
func diskSpec(device, mount, more string) json.RawMessage {
	return fmt.Appendf(nil, `{"type":"PhysicalDisk","physicalDisk":{"device":%q,"mountPath":%q,"fsType":"ext4"%s}}`, device, mount, more)
}

func instance(t *testing.T, node model.NodeID, epoch model.Epoch, spec json.RawMessage) *resourcetype.Instance {
	return &resourcetype.Instance{Type: physicaldisk.Name, ClusterID: clusterID, Node: node, Epoch: epoch, Spec: spec, Log: testr.New(t)}
}

// bringOnline reserves and mounts a disk without a monitor.
func bringOnline(ctx context.Context, disks *physicaldisk.Type, inst *resourcetype.Instance) error {
	if _, err := disks.Reserve(ctx, inst); err != nil {
		return err
	}
	return disks.Online(ctx, inst)
}

// host runs one group with the real monitor and resource types: a disk, and a writer whose health check writes to the disk too.
type host struct {
	*monitor.Monitor
	t       *testing.T
	options monitor.Options
	device  string
	mount   string
	// lvm is the JSON member that names a logical volume, or empty.
	lvm string
	// pause is the disk's storagePauseTimeout.
	pause time.Duration
}

func newHost(t *testing.T, node model.NodeID, device string) *host {
	t.Helper()
	h := &host{t: t, device: device, mount: mountPoint(t)}
	h.options = monitor.Options{
		NodeName: fmt.Sprint("node-", node), Node: node, Generation: 1, Cluster: "demo", ClusterID: clusterID,
		CgroupRoot: cgrouptest.Root(t), RunDir: filepath.Join(t.TempDir(), "run"), Log: testr.New(t).WithName(fmt.Sprint("node-", node)),
		MayAct: func() error { return nil },
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("node %d: %+v", node, h.Reports())
		}
		if left := h.StopAll(context.Background(), runstate.BootTime()+30*time.Second); len(left) > 0 {
			t.Errorf("node %d has left %+v", node, left)
		}
		h.Close()
	})
	h.startAgent()
	return h
}

func (h *host) startAgent() {
	h.t.Helper()
	var err error
	h.options.Types = resourcetype.NewRegistry()
	h.options.Types.Register(physicaldisk.Name, physicaldisk.New())
	h.options.Types.Register("GenericApplication", genericapplication.New())
	h.options.Store, err = runstate.Open(h.options.RunDir, h.options.RunDir+"-state")
	must(h.t, err)
	h.Monitor, err = monitor.New(h.options)
	must(h.t, err)
	_, err = h.Adopt()
	must(h.t, err)
}

func (h *host) restartAgent() {
	h.t.Helper()
	h.Close()
	must(h.t, h.options.Store.Close())
	h.startAgent()
}

// assign gives the group to the host, or withdraws it for another host.
func (h *host) assign(run bool, epoch model.Epoch) {
	h.t.Helper()
	writer := fmt.Sprintf("cd %s; echo $$ >>starts; while :; do echo row | dd of=rows conv=fsync,notrunc oflag=append status=none; sleep 1; done", h.mount)
	app := fmt.Appendf(nil, `{"type":"GenericApplication","genericApplication":{"command":["/bin/sh","-c",%q],`+
		`"health":{"isAlive":{"exec":{"command":["/bin/sh","-c",%q]}}}}}`,
		writer, "echo ok | dd of="+h.mount+"/health conv=fsync status=none")
	timing := lifecycle.Timing{IsAlive: 3 * time.Second, Pause: h.pause, RetryPeriod: time.Hour}.WithDefaults()
	named := func(name string) resourcetype.Identity {
		return resourcetype.Identity{UID: "uid-" + name, Namespace: "demo", Name: name}
	}
	must(h.t, h.Apply(monitor.GroupDesired{
		Group: named("group"), Run: run, Awaited: !run, Epoch: epoch,
		Resources: []monitor.ResourceDesired{
			{Resource: named("disk"), Type: physicaldisk.Name, Spec: diskSpec(h.device, h.mount, h.lvm), Online: true, Timing: timing},
			{Resource: named("app"), Type: "GenericApplication", Spec: app, Online: true, Timing: timing, DependsOn: []lifecycle.Dependency{lifecycle.On("disk")}},
		},
	}))
}

func (h *host) await(what string, ok func(monitor.GroupReport) bool) monitor.GroupReport {
	h.t.Helper()
	var report monitor.GroupReport
	guest.Eventually(h.t, what, func() bool {
		report = h.Reports()[0]
		return ok(report)
	})
	return report
}

func (h *host) read(name string) string {
	raw, _ := os.ReadFile(filepath.Join(h.mount, name)) // the writer may not have created it yet
	return string(raw)
}

// awaitRows waits until the group is healthy and its writer has synced more rows.
func (h *host) awaitRows() {
	h.t.Helper()
	h.await("the group to be healthy", func(r monitor.GroupReport) bool {
		return r.State == model.GroupOnline && r.Resources[0].Reason == "" && r.Failover == nil
	})
	before := len(h.read("rows"))
	guest.Eventually(h.t, "new rows", func() bool { return len(h.read("rows")) > before+len("row\n") })
}

func (h *host) wantStarts(want int) {
	h.t.Helper()
	if starts := strings.Fields(h.read("starts")); len(starts) != want {
		h.t.Errorf("the writer was started with the process ids %v, want %d starts", starts, want)
	}
}

func isPaused(r monitor.GroupReport) bool {
	return r.Resources[0].Reason == lifecycle.ReasonStoragePaused
}

func asksForFailover(r monitor.GroupReport) bool {
	return r.Failover != nil && r.Failover.Unmet == model.PreconditionStorage && r.Resources[0].Unreachable
}
