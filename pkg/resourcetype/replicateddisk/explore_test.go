package replicateddisk

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// These tests run the type against a model of DRBD and LVM, with each outside call going wrong in turn. The checks that
// apply to every run are in modelcluster_test.go.

var scenarios = map[string]func(*testing.T, *outsidetest.Run){
	"first start":          exploreFirstStart,
	"monitoring":           exploreMonitoring,
	"move":                 exploreMove,
	"stop":                 exploreStop,
	"failover":             exploreFailover,
	"isolated primary":     exploreIsolatedPrimary,
	"crashed replica":      exploreCrashedReplica,
	"failed disk":          exploreFailedDisk,
	"reverted file system": exploreRevertedFileSystem,
	"reverted raw device":  exploreRevertedRawDevice,
	"foreign data":         exploreForeignData,
	"foreign minor":        exploreForeignMinor,
	"verification":         exploreVerification,
	"reconnections":        exploreReconnections,
}

func TestSomeOutsideFaults(t *testing.T) { explore(t, 101) }

func TestEveryOutsideFault(t *testing.T) {
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	explore(t, 1)
}

func explore(t *testing.T, sample int) {
	faults := append(outsidetest.Faults(), outsidetest.Fault{
		Name: "netlink", Effect: outsidetest.Fail, Err: exit(20),
		Only: func(call outside.Call) bool { return call.Name == "drbdsetup" || call.Name == "drbdmeta" },
	})
	for name, scenario := range scenarios {
		t.Run(name, func(t *testing.T) {
			outsidetest.Explore(t, outsidetest.Options{Faults: faults, Repeats: 1, Sample: sample}, scenario)
		})
	}
}

func exploreFirstStart(t *testing.T, run *outsidetest.Run) {
	w := newWorld(t, run, "ext4")
	w.until("two empty copies", func() bool { return w.a.state.Empty && w.b.state.Empty })

	run.Step("promotion")
	w.a.serve()
	w.a.write()

	run.Step("synchronisation")
	w.awaitRedundancy()
}

func exploreMonitoring(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "ext4", nil)
	wantHealthy := func(check string, err error) {
		// The failure of the probe's own I/O is the true answer.
		_, call, _ := run.Struck()
		if err != nil && !errors.Is(err, outsidetest.ErrCrashed) && call.Name != "probe" {
			t.Errorf("%s fails a healthy disk: %v", check, err)
		}
	}

	wantPromptlyHealthy := func(name string, check func(*Type, context.Context, *resourcetype.Instance) error) {
		began := time.Now()
		err := w.a.callPlain(check)
		if err == nil && time.Since(began) >= v1alpha1.DefaultPendingTimeout {
			err = errors.New("it has not returned in time")
		}
		wantHealthy(name, err)
	}

	for _, step := range []string{"linked", "unlinked"} {
		run.Step(step)
		w.locked(func() { w.a.minor.linked = step == "linked" })
		wantPromptlyHealthy("LooksAlive", (*Type).LooksAlive)
		wantPromptlyHealthy("IsAlive", (*Type).IsAlive)
		wantHealthy("Watch", w.a.callPlain((*Type).watchBriefly))
		w.a.startAgent()
		wantHealthy("Adopt", w.a.callPlain((*Type).Adopt))
	}
	w.awaitRedundancy()

	run.Step("unmounted")
	w.locked(func() { w.a.mounted = false })
	if w.a.callPlain((*Type).Adopt) == nil {
		t.Error("a disk that is not mounted is adopted")
	}
	w.retry("the failure of a check", func() bool { return w.a.callPlain((*Type).LooksAlive) != nil })
}

func (t *Type) watchBriefly(ctx context.Context, inst *resourcetype.Instance) error {
	ctx, cancel := context.WithTimeout(ctx, 1500*time.Millisecond)
	defer cancel()
	failed, err := t.Watch(ctx, inst)
	if err != nil {
		return err
	}
	return <-failed
}

func exploreMove(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "ext4", nil)

	run.Step("demotion")
	w.a.stopServing()

	run.Step("promotion")
	w.b.serve()
	w.b.write()
	w.awaitRedundancy()
}

func exploreStop(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "", nil)
	w.locked(func() {
		w.a.writer.started = true
		w.a.minor.linked, w.b.minor.linked = false, false
	})

	run.Step("forced stop")
	w.a.endRole()

	run.Step("shutdown")
	w.a.shutDown()
	w.b.shutDown()
}

func exploreFailover(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "ext4", nil)
	w.locked(func() { w.a.volumes = &volumeGroup{room: 1} })

	run.Step("failover")
	w.a.cutPower()
	w.b.serve()
	w.b.write()

	run.Step("return")
	w.a.startAgent()
	w.awaitRedundancy()
	w.until("the verification", w.a.snapshotsAreVerified)
}

// A primary that is stopped while frozen has forked, and drops its fork when it returns.
func exploreIsolatedPrimary(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "ext4", nil)

	run.Step("forced stop")
	w.locked(func() {
		w.breakConnection()
		w.a.isolated, w.a.writer.started = true, true
	})
	w.a.endRole()

	run.Step("failover")
	w.b.serve()
	w.b.write()
	w.awaitRedundancy()
}

// The replica's disk refuses a write that the primary acknowledges, and both hosts fail before anything is recorded.
func exploreCrashedReplica(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "ext4", nil)
	w.failDisk(w.b)
	w.a.write()
	w.a.cutPower()
	w.b.cutPower()
	w.locked(func() { w.a.backing.grown, w.a.backing.missing = true, true })

	run.Step("boot")
	w.a.startAgent()
	w.b.startAgent()
	w.round()

	run.Step("late device")
	w.locked(func() { w.a.backing.missing = false })
	w.round()
	w.round()

	run.Step("promotion")
	if w.b.tryPromote() == nil {
		t.Fatal("the replica was promoted")
	}
	run.Heal()
	w.a.serve()
	w.awaitRedundancy()
}

// The handler has recorded the failure, which is all that the replica knows once the primary is gone.
func exploreFailedDisk(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "", nil)
	w.failDisk(w.b)
	w.must(os.WriteFile(filepath.Join(w.b.stateDir(), failed), nil, 0o600))
	w.a.write()
	w.a.cutPower()
	w.b.cutPower()
	w.locked(func() { w.b.backing.Connected = false })

	run.Step("alone")
	w.b.startAgent()
	w.round()
	if w.b.tryPromote() == nil {
		t.Fatal("the replica was promoted")
	}

	run.Heal()
	w.a.startAgent()
	w.a.serve()
	w.awaitRedundancy()
}

// revertReplica returns the stopped replica's device to an earlier content.
func (w *world) revertReplica(earlier backing) {
	w.locked(func() {
		w.b.backing = earlier
		w.b.backing.Superblock.Connected = false
		w.b.backing.reverted = true
	})
}

func exploreRevertedFileSystem(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "ext4", &volumeGroup{room: 1})
	run.Prepare(func() {
		earlier := w.b.backing
		w.a.write()
		w.a.stopServing()
		w.a.shutDown()
		w.b.shutDown()
		w.revertReplica(earlier)
	})
	w.b.lossIsHidden = true

	run.Step("comparison")
	w.a.startAgent()
	w.b.startAgent()
	w.round()
	if w.b.tryPromote() == nil {
		run.Heal()
		w.until("the protection of the complete copy", func() bool { return w.a.state.DataID != "" })
		return
	}

	run.Step("full copy")
	w.a.serve()
	w.awaitRedundancy()
}

func exploreRevertedRawDevice(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "", nil)
	run.Prepare(func() {
		earlier := w.b.backing
		w.a.write()
		w.a.stopServing()
		w.a.shutDown()
		w.b.shutDown()
		w.revertReplica(earlier)
	})

	run.Step("alone")
	w.b.startAgent()
	w.round()
	if w.b.tryPromote() == nil {
		t.Fatal("the replica was promoted")
	}

	run.Step("full copy")
	w.a.startAgent()
	w.a.serve()
	w.awaitRedundancy()
}

// An operator's request discards other data once, also if it is interrupted, and never a second time.
func exploreForeignData(t *testing.T, run *outsidetest.Run) {
	w := newWorld(t, run, "")
	foreign := backing{data: data{head: true, rest: true}}
	w.b.backing = foreign
	refused := func() bool { return w.b.state.DataID != "" && w.b.backing == foreign }
	w.until("the refusal", refused)

	run.Step("discard")
	w.b.discard = w.b.state.DataID
	w.until("an empty copy", func() bool { return w.b.state.Empty })

	run.Step("restored")
	w.b.shutDown()
	w.locked(func() { w.b.backing = foreign })
	w.b.startAgent()
	w.until("the second refusal", refused)
}

func exploreForeignMinor(t *testing.T, run *outsidetest.Run) {
	w := newWorld(t, run, "")
	run.Prepare(w.round)
	w.locked(func() {
		w.b.minor = minor{exists: true, foreign: true, primary: true, disk: unknown, peerDisk: unknown}
	})

	w.until("the refusal", func() bool { return w.b.state.Reason == reasonMinorInUse })
	w.retry("the stop", func() bool { return w.b.callWithGoal((*Type).StopInstance) == nil })
}

func exploreVerification(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "", &volumeGroup{room: 1})
	run.Prepare(func() {
		w.locked(func() { w.b.backing.corrupt = true })
		w.missWrite()
	})
	differ := func() bool {
		if w.b.snapshotsAreVerified() && len(w.b.volumes.snapshots) > 0 {
			t.Error("the snapshot expires, although the copies differ")
		}
		return w.b.state.Reason == reasonCopiesDiffer
	}
	w.until("the difference", differ)

	run.Step("restart")
	for range modelRanges + 1 {
		w.b.startAgent()
		w.round()
		if w.holds(differ); w.b.state.Reason == "" {
			t.Error("the difference is forgotten")
		}
	}
	w.until("the difference", differ)
}

// missWrite makes the primary write during a short loss of the link.
func (w *world) missWrite() {
	w.locked(w.breakConnection)
	w.b.required, w.b.inSync = false, false
	w.retry("the end of the freeze", func() bool {
		w.a.reconcile()
		time.Sleep(time.Second)
		return w.holds(func() bool { return !w.a.minor.frozen })
	})
	w.a.write()
}

// The volume group has room for one snapshot, and the replica reconnects again before the comparison has finished.
func exploreReconnections(t *testing.T, run *outsidetest.Run) {
	w := newPair(t, run, "", &volumeGroup{room: 1})
	for _, step := range []string{"first", "unverified"} {
		run.Step(step)
		w.resynchronise()
	}
	w.until("the verification", w.b.snapshotsAreVerified)

	run.Step("verified")
	w.missWrite()
	w.awaitRedundancy()
}
