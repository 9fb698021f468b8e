package roles

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// running returns a cluster with dynamic votes and a witness, in which a is the primary and all nodes are in sync.
func running(nodes int, guarantee resourcetype.Guarantee) (w *world, a, b *host) {
	w = newWorld(1, shape{nodes: nodes, dynamic: true, witness: true, guarantee: guarantee})
	w.work(w.hosts[0])
	return w, w.hosts[0], w.hosts[1]
}

func (w *world) work(h *host) {
	w.assign(h)
	w.settle(4 * time.Second)
}

// only powers all other hosts off, and forms a view of these.
func (w *world) only(hosts ...*host) {
	for _, h := range w.hosts {
		if !slices.Contains(hosts, h) {
			w.powerOff(h)
		} else if !h.up {
			w.boot(h)
		}
	}
	w.form(hosts...)
}

func (w *world) setCut(a, b *host, cut bool) { w.cut[[2]model.NodeID{a.id, b.id}] = cut }

// wantPrimary fails unless h acknowledges new writes, or no host does if h is nil.
func (w *world) wantPrimary(t *testing.T, h *host) {
	t.Helper()
	before := w.lastAck
	w.settle(time.Second)
	if w.violation != "" {
		t.Fatal(w.violation)
	}
	if acknowledges := w.lastAck != before; acknowledges != (h != nil) || h != nil && !h.db.writable {
		t.Fatalf("writes are acknowledged: %v, and writable are %v", acknowledges, idsOf(w.where(func(o *host) bool { return o.db.writable })))
	}
}

func wantStatus(t *testing.T, h *host, fit bool, reason, text string) {
	t.Helper()
	if s := h.machine.Status(); s.Fit != fit || s.Reason != reason || !strings.Contains(s.Message, text) {
		t.Errorf("%s reports %+v; want fit=%v, %q and %q", h.name, s, fit, reason, text)
	}
}

// staleSurvivor cuts replication, lets the primary go on alone, and then powers it off.
func staleSurvivor() (w *world, a, b *host) {
	w, a, b = running(2, resourcetype.GuaranteeSynchronous)
	w.setCut(a, b, true)
	w.settle(3 * time.Second)
	w.only(b)
	w.setCut(a, b, false)
	w.work(b)
	return w, a, b
}

func TestStaleReplicaWaitsForThePrimary(t *testing.T) {
	w, a, b := staleSurvivor()
	w.wantPrimary(t, nil)
	wantStatus(t, b, false, v1alpha1.InstanceReasonOutOfSync, "all writes are on a")
	if b.machine.Status().OutOfSyncSince == nil || !b.db.running {
		t.Error("the refused replica must say since when it is out of sync, and keep running")
	}
	w.only(a, b)
	w.work(a)
	w.wantPrimary(t, a)
	wantStatus(t, b, true, "", "")
}

// overruled forces the stale replica, and brings the former primary back.
func overruled() (w *world, a, b *host) {
	w, a, b = staleSurvivor()
	w.requestForce(b)
	w.settle(3 * time.Second)
	w.only(a, b)
	w.settle(3 * time.Second)
	return w, a, b
}

func TestForcedPromotionKeepsTheFormerPrimarysWrites(t *testing.T) {
	w, a, b := overruled()
	w.wantPrimary(t, b)
	if s := a.machine.Status(); !a.db.diverged || s.Fit || s.LastForced == nil || s.LastForced.Node != "b" || s.LastForced.User == "" {
		t.Fatalf("diverged: %v, status %+v", a.db.diverged, s)
	}
	a.db = database{}
	w.settle(3 * time.Second)
	w.only(a)
	w.work(a)
	w.wantPrimary(t, a)
}

// forceLeftBehind leaves an operator's request in place until its node is stale again.
func forceLeftBehind() *world {
	w, a, b := overruled()
	a.db = database{}
	w.settle(3 * time.Second)
	w.work(a)
	w.setCut(a, b, true)
	w.settle(3 * time.Second)
	w.only(b)
	w.work(b)
	return w
}

// absentReplica lets b miss both the writes and the record.
func absentReplica() (w *world, a, b *host) {
	w, a, b = running(2, resourcetype.GuaranteeSynchronous)
	w.only(a)
	w.settle(3 * time.Second)
	return w, a, b
}

func evictedPrimary() *world {
	w, a, b := absentReplica()
	w.forceQuorum(b)
	w.evict(a)
	w.work(b)
	return w
}

func primaryLosesItsRecord() *world {
	w, a, b := absentReplica()
	w.powerOff(a)
	a.loseRecord()
	w.only(a, b)
	w.work(b)
	w.work(a) // this fetches b's outdated record, which must not become evidence
	w.work(b)
	return w
}

func replicaLosesItsData() *world {
	w, a, b := running(2, resourcetype.GuaranteeSynchronous)
	w.setCut(a, b, true)
	b.db = database{}
	w.only(b)
	w.work(b)
	return w
}

func asynchronousPrimaryDies() *world {
	w, a, b := running(2, resourcetype.GuaranteeNone)
	w.setCut(a, b, true)
	w.settle(Grace / 2)
	w.only(b)
	w.work(b)
	return w
}

func emptyNodeNextToUnrecordedData() *world {
	w, a, b := running(2, resourcetype.GuaranteeSynchronous)
	for _, h := range w.hosts {
		w.powerOff(h)
		h.loseRecord()
	}
	b.db = database{}
	w.only(a, b)
	w.work(b)
	return w
}

func TestNoPromotionWithoutTheOperator(t *testing.T) {
	for name, scenario := range map[string]func() *world{
		"request left behind": forceLeftBehind, "evicted primary": evictedPrimary, "lost record": primaryLosesItsRecord,
		"lost data": replicaLosesItsData, "asynchronous": asynchronousPrimaryDies, "unrecorded data": emptyNodeNextToUnrecordedData,
		"wiped forced primary": forcedPrimaryIsWiped, "request outlives the record": requestOutlivesTheRecord,
	} {
		t.Run(name, func(t *testing.T) {
			w := scenario()
			w.wantPrimary(t, nil)
			chosen := w.bestForOperator()
			w.requestForce(chosen)
			w.settle(4 * time.Second)
			w.wantPrimary(t, chosen)
		})
	}
}

func TestFailoverAndSwitchover(t *testing.T) {
	w, a, b := running(3, resourcetype.GuaranteeSynchronous)
	c := w.hosts[2]
	w.only(b, c)
	w.work(b)
	w.wantPrimary(t, b)
	w.only(a, b, c)
	w.settle(2 * time.Second)
	w.work(a)
	w.wantPrimary(t, a)
	w.restartAgent(a)
	w.only(a, c)
	w.settle(time.Second)
	w.only(a)
	w.wantPrimary(t, a)

	w, _, b = running(2, resourcetype.GuaranteeNone)
	w.work(b)
	w.wantPrimary(t, b)
}

func TestCrashedPrimaryKeepsItsReplicas(t *testing.T) {
	w, a, b := running(2, resourcetype.GuaranteeSynchronous)
	w.setCut(a, b, true)
	w.settle(Grace / 2)
	a.db.kill()
	w.work(b)
	w.wantPrimary(t, b)
}

// restartDuringDemotion restarts the agent while writes wait for a replica.
func restartDuringDemotion() *world {
	w, a, b := running(2, resourcetype.GuaranteeSynchronous)
	w.setCut(a, b, true)
	w.settle(Grace / 2)
	w.assign(b)
	w.settle(tick)
	w.restartAgent(a)
	w.settle(3 * time.Second)
	return w
}

func TestRestartDuringDemotion(t *testing.T) {
	w := restartDuringDemotion()
	w.wantPrimary(t, w.hosts[1])
}

func TestReplicaWithAFailingDiskIsDropped(t *testing.T) {
	w, a, b := running(3, resourcetype.GuaranteeSynchronous)
	b.failing = true
	w.setCut(a, b, true)
	w.settle(3 * time.Second)
	w.wantPrimary(t, a)
	w.only()
	b.failing = false
	w.only(w.hosts[1:]...)
	w.work(b)
	w.wantPrimary(t, nil)
	w.work(w.hosts[2])
	w.wantPrimary(t, w.hosts[2])
}

func TestMemberThatCannotStoreTheRecord(t *testing.T) {
	w, a, b := running(2, resourcetype.GuaranteeSynchronous)
	b.failing = true
	w.setCut(a, b, true)
	w.settle(3 * time.Second)
	w.wantPrimary(t, nil)
	wantStatus(t, a, true, v1alpha1.InstanceReasonRecordNotStored, "waiting for b")
	w.only(a)
	w.wantPrimary(t, a)
}

// A node that is unfit is not tried again, so an obstacle that can end within the view must not make it unfit.
func TestSilentMemberLeavesTheOwnerFit(t *testing.T) {
	w := newWorld(1, shape{nodes: 2, dynamic: true, witness: true, guarantee: resourcetype.GuaranteeSynchronous})
	a := w.hosts[0]
	w.settle(time.Second)
	w.assign(a)
	for end := w.now + 3*time.Second; w.now < end; w.step() {
		w.network = nil
	}
	if !strings.Contains(a.machine.Waiting(), "waiting for b") {
		t.Errorf("the promotion says %q", a.machine.Waiting())
	}
	w.owner = nil
	w.settle(time.Second)
	wantStatus(t, a, true, "", "")
}

func TestFirstPromotionWaitsForItsPeers(t *testing.T) {
	w := newWorld(1, shape{nodes: 2, witness: true, guarantee: resourcetype.GuaranteeSynchronous})
	a := w.hosts[0]
	w.hosts[1].db.lineage = 1
	w.settle(time.Second)
	a.machine.Configure(Config{Run: true})
	w.assign(a)
	for range 200 {
		w.deliver(func(packet) (bool, bool) { return true, false })
		w.step()
	}
	w.wantPrimary(t, nil)
}
