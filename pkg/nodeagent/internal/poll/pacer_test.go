package poll

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacerStepsOnlyOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pacer := NewPacer(time.Second)
		var steps, busy atomic.Int32
		go pacer.Run(t.Context(), func() bool {
			steps.Add(1)
			return busy.Add(-1) >= 0
		})
		want := func(when string, d time.Duration, count int32) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			if got := steps.Swap(0); got != count {
				t.Errorf("%s: %d steps, want %d", when, got, count)
			}
		}

		want("at the start", time.Second, 1)
		want("while idle", time.Hour, 0)

		for range 100 {
			pacer.Request()
		}
		want("after a burst of changes", time.Second, 1)
		want("after the burst", time.Hour, 0)

		busy.Store(3)
		pacer.Request()
		want("with work for three more steps", time.Hour, 4)
	})
}
