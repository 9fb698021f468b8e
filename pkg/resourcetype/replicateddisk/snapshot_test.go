package replicateddisk

import (
	"testing"

	"github.com/quorate/quorate/internal/outside/outsidetest"
)

func (w *world) resynchronise() {
	w.t.Helper()
	w.missWrite()
	w.until("the resynchronisation", func() bool { return !w.b.lacksWrites() })
}

func TestFrequentReconnectionsKeepRedundancy(t *testing.T) {
	for name, volumes := range map[string]volumeGroup{
		"room for one":  {room: 1},
		"room for many": {room: 9},
		"thin":          {room: 1, thin: true},
	} {
		t.Run(name, func(t *testing.T) {
			outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
				w := newPair(t, run, "", &volumes)

				// Each connection lasts for the comparison of one range.
				for range modelRanges {
					w.resynchronise()
					if len(w.b.keptEntries()) != 1 || w.b.snapshotsAreVerified() {
						t.Fatalf("want one unverified snapshot, got %+v", w.b.keptEntries())
					}
					w.round()
				}

				if volumes.created != 1 {
					t.Errorf("%d snapshots were taken, want one", volumes.created)
				}
				w.until("the verification", w.b.snapshotsAreVerified)
			})
		})
	}
}

func TestFullCopyGetsItsOwnSnapshotIfThereIsRoom(t *testing.T) {
	for _, room := range []int{1, 2} {
		outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
			w := newPair(t, run, "", &volumeGroup{room: room})
			w.resynchronise()
			earlier := w.b.backing
			w.b.shutDown()
			w.a.write()
			w.revertReplica(earlier)

			w.b.startAgent()
			w.awaitRedundancy()

			if got := len(w.b.volumes.snapshots); got != room {
				t.Errorf("with room for %d snapshots, there are %d", room, got)
			}
		})
	}
}

func TestFullThinPoolKeepsItsLastSnapshot(t *testing.T) {
	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		w := newPair(t, run, "", &volumeGroup{room: 1, thin: true})
		w.resynchronise()
		w.until("the verification", w.b.snapshotsAreVerified)
		w.locked(func() { w.b.volumes.room = 0 })

		w.resynchronise()

		if w.b.snapshotsAreVerified() {
			t.Error("the snapshot may expire before the second resynchronisation has been verified")
		}
		w.until("the second verification", w.b.snapshotsAreVerified)
	})
}

func TestRecordWithoutASnapshotIsNoWayBack(t *testing.T) {
	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		w := newPair(t, run, "", &volumeGroup{room: 1})
		w.resynchronise()
		w.locked(func() { *w.b.volumes = volumeGroup{} })

		w.missWrite()

		w.until("the lack of room", func() bool { return w.b.state.Reason == reasonSnapshotFailed })
	})
}
