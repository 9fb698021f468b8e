package postgresql

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestLedgerWaitsForASlowWriteButNotForAHungOne(t *testing.T) {
	for delay, wantSaved := range map[time.Duration]bool{queryTimeout / 2: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			var l ledger
			var saved atomic.Bool
			l.value.Update(func(r *hostRecord) { r.Standby = true }, func(hostRecord) error {
				time.Sleep(delay)
				saved.Store(true)
				return nil
			})

			l.awaitSaved(t.Context())
			if saved.Load() != wantSaved {
				t.Errorf("with a write of %s, the record is saved: %v, want %v", delay, !wantSaved, wantSaved)
			}
			time.Sleep(delay) // lets the write end
		})
	}
}
