package storage

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/physicaldisk"
	"github.com/quorate/quorate/test/vm/guest"
)

// pauseLength is longer than the writer's health check interval and timeout together.
const pauseLength = 15 * time.Second

// array is a formatted LUN that one host reaches through multipathd, and another host through a single path.
type array struct {
	*guest.LUN
	paths     []string
	multipath string
	other     string
}

func newArray(t *testing.T, queueForever bool) *array {
	t.Helper()
	a := &array{LUN: guest.NewLUNWithLongIQN(t, 64)}
	paths := a.Paths(t, 3)
	a.paths, a.other = paths[:2], paths[2]
	guest.Run(t, "mkfs.ext4", "-q", a.other)
	a.multipath = guest.StartMultipathd(t, guest.MultipathdConfig{OtherHosts: paths[2:], QueueForever: queueForever}, paths[0])
	guest.Eventually(t, "the second path", func() bool { return guest.PathUsable(t, paths[1]) })
	return a
}

// byWWN is the name that udev gives the multipath device.
func (a *array) byWWN(t *testing.T) string {
	t.Helper()
	name := "/dev/disk/by-id/wwn-0x" + strings.TrimPrefix(a.multipath, "/dev/mapper/3")
	guest.Eventually(t, name, func() bool {
		d, err := blockdev.Host().Find(name)
		_, linked := os.Lstat(name)
		return err == nil && linked == nil && d.Kind == blockdev.Multipath
	})
	return name
}

func (a *array) setPaths(t *testing.T, set func(testing.TB, string)) {
	for _, path := range a.paths {
		set(t, path)
	}
}

func (a *array) queues(t *testing.T) bool {
	return strings.Contains(guest.Run(t, "dmsetup", "table", a.multipath), "queue_if_no_path")
}

func isMissing(t *testing.T, device string) bool {
	problems := physicaldisk.New().Check(t.Context(), diskSpec(device, "/mnt/unused", ""))
	return len(problems) > 0 && problems[0].Reason == resourcetype.ReasonDeviceMissing
}

// TestGuestControllerFailover is O27 with multipathd's default settings: ALUA transitions restart nothing, even when the epoch
// rises or the agent restarts during one.
func TestGuestControllerFailover(t *testing.T) {
	guest.RequireFull(t)
	a := newArray(t, false)
	h := newHost(t, 1, a.byWWN(t))
	transition := func(during func()) {
		a.SetALUA(t, guest.ALUATransitioning)
		during()
		h.await("the pause", isPaused)
		if !isMissing(t, a.other) {
			t.Error("the other host reports the disk as visible during a transition")
		}
		time.Sleep(pauseLength)
		a.SetALUA(t, guest.ALUAActive)
		h.awaitRows()
		h.wantStarts(1)
	}
	transition(func() { h.assign(true, 1) })
	transition(func() {})
	transition(func() { h.assign(true, 2) })
	transition(h.restartAgent)
	time.Sleep(pauseLength) // the writer's checks start again
	h.awaitRows()
	h.wantStarts(1)
	if holder := guest.Run(t, "sg_persist", "--in", "--read-reservation", a.other); !strings.Contains(holder, "0xabcdef0010000002") {
		t.Errorf("the disk does not carry the new epoch:\n%s", holder)
	}
}

// TestGuestLostPaths is O28 with endless queueing. The host waits as long as no other host takes the group. When one does, it
// frees the processes that wait for I/O and releases the group without a reset.
func TestGuestLostPaths(t *testing.T) {
	guest.RequireFull(t)
	a := newArray(t, true)
	h := newHost(t, 1, a.byWWN(t))
	h.pause = 10 * time.Second
	h.assign(true, 1)
	h.awaitRows()

	a.setPaths(t, guest.CutPath)
	h.await("the failover request", asksForFailover)
	a.setPaths(t, guest.MendPath)
	h.awaitRows()
	h.wantStarts(1)

	synced := h.read("rows")
	a.setPaths(t, guest.CutPath)
	h.await("the second failover request", asksForFailover)
	if isMissing(t, a.other) {
		t.Error("the other host does not report the disk as visible")
	}
	a.giveAway(t, h)

	next := newHost(t, 2, a.other)
	next.assign(true, 3)
	next.awaitRows()
	next.wantStarts(2)
	if rows := next.read("rows"); len(rows) < len(synced) {
		t.Errorf("%d bytes of rows are left of %d", len(rows), len(synced))
	}

	// The first host can take the group back when its paths return.
	a.setPaths(t, guest.MendPath)
	next.assign(false, 4)
	next.await("the release", func(r monitor.GroupReport) bool { return r.Released == 4 })
	h.assign(true, 5)
	h.awaitRows()
	h.wantStarts(3)
}

// TestGuestLostPathsUnderLVM: LVM must not hang on the queueing map when it deactivates the volume.
func TestGuestLostPathsUnderLVM(t *testing.T) {
	guest.RequireFull(t)
	a := &array{LUN: guest.NewLUN(t, 64)}
	a.paths = a.Paths(t, 1)
	a.multipath = guest.StartMultipathd(t, guest.MultipathdConfig{QueueForever: true}, a.paths[0])
	lvm := newVolumeGroup(t, "lost", []string{a.multipath})
	h := newHost(t, 1, a.multipath)
	h.lvm, h.pause = lvm, 5*time.Second
	h.assign(true, 1)
	h.awaitRows()
	a.setPaths(t, guest.CutPath)
	defer a.setPaths(t, guest.MendPath)
	h.await("the failover request", asksForFailover)
	a.giveAway(t, h)
}

// giveAway withdraws the group from a host that has no path. It must release the group without a reset, and restore queueing.
func (a *array) giveAway(t *testing.T, h *host) {
	t.Helper()
	h.assign(false, 2)
	released := h.await("the release", func(r monitor.GroupReport) bool {
		if len(r.Overdue) > 0 {
			t.Fatalf("the host would be reset: %+v", r.Overdue)
		}
		return r.Released == 2
	})
	if released.ReleasedHow != lifecycle.ReleasedForced {
		t.Errorf("released as %s", released.ReleasedHow)
	}
	guest.Eventually(t, "queueing to be restored", func() bool { return a.queues(t) })
}
