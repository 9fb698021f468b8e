package roles

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Every removal of a replica waits briefly for the other nodes. That is no reason to tell an operator to power one off.
func TestPromptRemovalDoesNotWarn(t *testing.T) {
	w, a, b := running(3, resourcetype.GuaranteeSynchronous)
	w.setCut(a, b, true)
	waited := false
	for end := w.now + 3*time.Second; w.now < end; {
		w.settle(time.Nanosecond)
		waited = waited || len(a.machine.own.Releasing) > 0
		if s := a.machine.Status(); s.Reason == v1alpha1.InstanceReasonRecordNotStored {
			t.Fatal(s.Message)
		}
	}
	if !waited {
		t.Error("the removal never waited, so the test shows nothing")
	}
}

// A former primary that is still up has been demoted by the time of the claim. Waiting for its answer would delay a switchover.
func TestClaimFollowsNoFormerPrimary(t *testing.T) {
	w, a, b := running(3, resourcetype.GuaranteeSynchronous)
	if got := b.machine.Goal().Primary; got != a.name {
		t.Fatalf("the replica follows %q", got)
	}
	b.machine.Promote(w.now, 99)
	if got := b.machine.Goal().Primary; got != "" {
		t.Errorf("the new owner follows %q", got)
	}
}

// gatedPrimary fails over from a primary that is alive, but whose port passes no packets.
func gatedPrimary() (w *world, successor *host) {
	w, a, b := running(2, resourcetype.GuaranteeSynchronous)
	w.setCut(a, b, true)
	w.form(b)
	w.work(b)
	return w, b
}

// A closed port leaves the server writable for the clients on its own host (O40).
func TestGatedPrimaryStopsBeforeThePromotion(t *testing.T) {
	w, successor := gatedPrimary()
	w.wantPrimary(t, successor)
}
