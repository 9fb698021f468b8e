package drbd

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/vm/guest"
)

// openGate leaves the open gate of a virtual machine on the node's device, as a crash would.
func (n *node) openGate() string {
	n.t.Helper()
	name := fmt.Sprint("quorate-gate-", n.minor)
	sh(n.t, "dmsetup remove %[1]s || true; dmsetup create %[1]s --table '0 16384 linear %[2]s 0'", name, n.device())
	return "/dev/mapper/" + name
}

func TestGuestLeftoverGate(t *testing.T) {
	guest.RequireFull(t)
	a, _ := newPair(t)
	a.lead()
	const demoted = "cs:Connected ro:Secondary/Secondary ds:UpToDate/UpToDate"
	a.openGate()
	must(t, a.Offline(t.Context(), a.inst))
	sh(t, "test -z \"$(ls /sys/block/drbd%d/holders)\"", a.minor)
	a.openGate()
	must(t, a.terminate())
	a.want(demoted)

	must(t, a.promote(false))
	writer := a.holdWrite(a.openGate())
	must(t, a.terminate())
	wantUnacknowledged(t, writer)
	a.stop()
}

// The snapshot is from the same run of DRBD, so only the stamp can reveal it. The two nodes of a pair have different
// UIDs, so they cannot compare their stamps.
func TestGuestRawStamp(t *testing.T) {
	guest.RequireFull(t)
	a, b := newPair(t)
	for _, n := range []*node{a, b} {
		n.use(n.backing, `,"reserveLastMiB":true`)
	}
	a.lead()
	sh(t, "dd if=%s of=/tmp/old.img bs=1M iflag=direct", a.backing)
	later := time.Now().Add(12 * time.Second)
	a.until("two more stamps", func() bool { return time.Now().After(later) })
	must(t, a.Offline(t.Context(), a.inst))
	must(t, a.terminate())
	a.want("cs:Connected ro:Secondary/Secondary ds:UpToDate/UpToDate")
	a.stop()
	b.stop()
	a.required, b.required = false, false
	sh(t, "dd of=%s if=/tmp/old.img bs=1M oflag=direct; rm %s/serial", a.backing, a.goal().StateDir)
	if state := a.reconcile(); state.Ready || state.Reason != v1alpha1.InstanceReasonMissingWrites {
		t.Fatal("the reverted copy is not recognised")
	}
}
