package resourcetype

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// TestGrace: a database that is given ten minutes to stop reports within each pending timeout for so long (A07), and no longer.
func TestGrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reported atomic.Bool
		inst := &Instance{PendingTimeout: 2 * time.Second, Progress: func(string) { reported.Store(true) }}
		began := time.Now()
		ctx, cancel, signal := inst.Grace(t.Context(), &v1alpha1.Stop{Signal: "SIGINT", Timeout: &metav1.Duration{Duration: 10 * time.Minute}}, unix.SIGTERM)
		defer cancel()
		for ctx.Err() == nil {
			time.Sleep(inst.PendingTimeout)
			if synctest.Wait(); !reported.Swap(false) {
				t.Fatalf("given up after %s", time.Since(began))
			}
		}
		if took := time.Since(began); took != 10*time.Minute || signal != unix.SIGINT {
			t.Errorf("%s after %s", took, signal)
		}
		if time.Sleep(time.Minute); reported.Load() {
			t.Error("it goes on after its time")
		}
	})
}
