package roles

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// forceAndReinstall promotes h by force while it is alone, wipes its disks, and starts all hosts.
func (w *world) forceAndReinstall(h *host) {
	w.forceQuorum(h)
	w.settle(time.Second)
	w.requestForce(h)
	w.settle(3 * time.Second)
	w.only()
	h.db = database{}
	h.loseRecord()
	w.only(w.hosts...)
}

// forcedPrimaryIsWiped lets b take writes after a forced promotion of which a knows nothing, and then reinstalls b.
func forcedPrimaryIsWiped() *world {
	w, a, b := absentReplica()
	w.forceAndReinstall(b)
	w.work(a)
	return w
}

// requestOutlivesTheRecord leaves an operator's request in place until its node has lost its disks, and fetches the record that the
// request names.
func requestOutlivesTheRecord() *world {
	w, _, b := running(2, resourcetype.GuaranteeSynchronous)
	w.only()
	b.db = database{}
	w.forceAndReinstall(b)
	b.machine.Configure(Config{Run: true, Peers: []string{"a", "b"}}) // from a cache that is older than the request
	w.work(b)
	return w
}

func failingFromTheStart() (w *world, b *host) {
	w = newWorld(1, shape{nodes: 3, guarantee: resourcetype.GuaranteeSynchronous})
	b = w.hosts[1]
	b.failing = true
	w.work(w.hosts[0])
	return w, b
}

// replicaNeverStoresTheRecord reboots all hosts after b has had its record only in memory.
func replicaNeverStoresTheRecord() *world {
	w, _ := failingFromTheStart()
	w.only()
	w.heal(false)
	return w
}

func TestReplicaWaitsForItsStateDirectory(t *testing.T) {
	w, b := failingFromTheStart()
	w.wantPrimary(t, w.hosts[0])
	wantStatus(t, b, false, v1alpha1.InstanceReasonRecordNotStored, "state directory")
	b.failing = false
	w.settle(3 * time.Second)
	if !b.machine.Status().InSync {
		t.Errorf("after its disk has recovered, b reports %+v", b.machine.Status())
	}
	if w := replicaNeverStoresTheRecord(); w.violation != "" {
		t.Error(w.violation)
	}
}

// creatorLosesItsData keeps the first promotion from being recorded, and then reinstalls the primary's host.
func creatorLosesItsData() *world {
	w := newWorld(1, shape{nodes: 2, witness: true, guarantee: resourcetype.GuaranteeSynchronous})
	a := w.hosts[0]
	w.assign(a)
	for end := w.now + 4*time.Second; w.now < end && a.machine.phase != confirming; {
		w.settle(tick)
	}
	for end := w.now + 2*time.Second; w.now < end; w.step() {
		w.network = nil
	}
	w.only(w.hosts[1])
	a.db = database{}
	a.loseRecord()
	w.heal(true) // the operator discards b's copy of the first database
	return w
}

func TestNewDataHasNoClientsUntilItIsRecorded(t *testing.T) {
	if w := creatorLosesItsData(); w.violation != "" {
		t.Error(w.violation)
	}
}

// adoptionLeftBehind leaves the request that adopted a's data in place. Later a is reinstalled, cannot reach the other agents, and
// is given the group.
func adoptionLeftBehind() *world {
	w, a, b := running(3, resourcetype.GuaranteeSynchronous)
	w.only()
	for _, h := range w.hosts {
		h.loseRecord()
	}
	w.only(w.hosts...)
	w.settle(2 * time.Second)
	w.requestForce(a)
	w.settle(6 * time.Second)
	w.only(b, w.hosts[2])
	w.work(b)
	a.db = database{}
	a.loseRecord()
	w.only(w.hosts...)
	w.assign(a)
	for end := w.now + 5*time.Second; w.now < end; w.step() {
		for _, h := range w.hosts {
			w.learn(h)
		}
		w.deliver(func(p packet) (bool, bool) { return p.from != a && p.To != a.id, false })
	}
	w.settle(5 * time.Second)
	return w
}

func TestAdoptionAppliesOnce(t *testing.T) {
	w := adoptionLeftBehind()
	w.wantPrimary(t, nil)
	w.work(w.hosts[1])
	w.wantPrimary(t, w.hosts[1])
}

func TestReinstalledHostIsUnfit(t *testing.T) {
	w, _, b := running(3, resourcetype.GuaranteeSynchronous)
	w.powerOff(b)
	b.db = database{}
	b.loseRecord()
	w.only(w.hosts...)
	for end := w.now + 2*time.Second; w.now < end; w.step() {
		w.learn(b)
	}
	config := b.machine.config
	config.Existed = true
	b.machine.Configure(config)
	wantStatus(t, b, false, v1alpha1.InstanceReasonNotReady, "neither data nor")
}

// Whichever copy is damaged, and whichever node is tried first after a power cut, the cluster repairs it without an operator.
func TestDamagedCopyIsRepaired(t *testing.T) {
	for n := range 9 {
		w := newWorld(1, shape{nodes: 3, guarantee: resourcetype.GuaranteeSynchronous, compares: true})
		w.work(w.hosts[0])
		w.only()
		w.loseTail(w.hosts[n/3], 20)
		w.only(w.hosts...)
		w.assign(w.hosts[n%3])
		w.heal(false)
		if w.violation != "" || w.unverified > 0 {
			t.Errorf("damaged %d, owner %d: %d unverified promotions; %s", n/3, n%3, w.unverified, w.violation)
		}
	}
}

// A prepared restore changes nothing until a request names it.
func TestRestoreNeedsItsOwnRequest(t *testing.T) {
	w, a, b := running(2, resourcetype.GuaranteeSynchronous)
	b.db.restore = &v1alpha1.RestoreStatus{ID: "X", Phase: v1alpha1.RestorePrepared}
	for _, c := range []struct {
		suffix   string
		restores bool
	}{{"", false}, {"-restore-Y", false}, {"-restore-X", true}} {
		w.work(a)
		w.force = Force{Node: b.name, Version: b.machine.Status().RecordVersion + c.suffix}
		w.work(b)
		w.wantPrimary(t, b)
		if forced := b.machine.record().Forced; (forced != nil && forced.Restored) != c.restores {
			t.Errorf("suffix %q: %+v", c.suffix, forced)
		}
	}
}
