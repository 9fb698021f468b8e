package drbd

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/vm/guest"
)

// The replica's disk refuses a write that the primary acknowledges, and both hosts fail before anything is recorded.
func TestGuestCrashedReplicaWaits(t *testing.T) {
	guest.RequireFull(t)
	a, b := newPair(t)
	a.lead()
	b.remap("0 32768 error")
	a.write("acknowledged")
	b.await("ds:Diskless/")
	b.stop()
	sh(t, "rm -f %s/disk-failed", b.goal().StateDir)
	b.remap(normalTable)
	a.stop()

	a.down = true
	if state := b.reconcile(); state.Ready || !state.Forcible || b.promote(false) == nil {
		t.Fatal("a replica without an acknowledged write may be promoted")
	}
	a.down = false
	if !a.reconcile().Ready || b.reconcile().Ready {
		t.Fatal("the former primary is not preferred")
	}
	a.lead()
	wantText(t, b.backing, "acknowledged")
	a.stop()
	a.down = true
	must(t, b.promote(false))
}

func TestGuestRevertedRawDisk(t *testing.T) {
	guest.RequireFull(t)
	a, b := newPair(t)
	revert := func(n *node, text string) {
		sh(t, "dd if=%s of=/tmp/old.img bs=1M iflag=direct", n.backing)
		n.write(text)
		must(t, n.terminate())
		n.stop()
		n.peer.stop()
		n.peer.required = false
		sh(t, "dd of=%s if=/tmp/old.img bs=1M oflag=direct", n.backing)
		if state := n.reconcile(); state.Ready || state.Reason != v1alpha1.InstanceReasonMissingWrites {
			t.Fatal("the reverted copy is not recognised")
		}
	}
	a.lead()
	revert(a, "first")
	b.lead()
	wantText(t, a.backing, "first")
	a.until("the note on snapshots", func() bool { return strings.Contains(a.state.Message, "no snapshot") })

	revert(b, "second")
	must(t, b.promote(true))
	a.until("Diverged", func() bool { return a.state.Reason == v1alpha1.InstanceReasonDiverged })
	wantText(t, a.backing, "second")
}
