package replicateddisk

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// withSlowPeer returns a disk whose peer needs the delay for each answer.
func withSlowPeer(t *testing.T, delay time.Duration) *disk {
	t.Helper()
	inst := &resourcetype.Instance{NodeName: "a"}
	return &disk{inst: inst, spec: &v1alpha1.ReplicatedDisk{}, goal: resourcetype.Goal{
		StateDir: t.TempDir(),
		Peers:    []resourcetype.Peer{{Name: "b", Up: true, Required: true}},
		Call: func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
			return []byte(`{"copy": {}}`), tick.Sleep(ctx, delay)
		},
	}}
}

func TestSlowPeerIsHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := withSlowPeer(t, 19*time.Second)
		if d.awaitEvidence(t.Context(), 0) == nil {
			t.Error("the promotion would skip the comparison")
		}
		if _, err := d.ask(t.Context(), request{}); err != nil {
			t.Errorf("the replica would never connect: %v", err)
		}
	})
}

func TestHungPeerDoesNotBlockAPromotion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, start := withSlowPeer(t, time.Hour), time.Now()
		_, err := d.ask(t.Context(), request{Verification: &verification{}})
		if err == nil || time.Since(start) > 5*time.Second {
			t.Errorf("a connected replica has waited for %s: %v", time.Since(start), err)
		}
		start = time.Now()
		if e := d.awaitEvidence(t.Context(), 0); e != nil || time.Since(start) > 21*time.Second {
			t.Errorf("the comparison has ended with %v after %s", e, time.Since(start))
		}
	})
}
