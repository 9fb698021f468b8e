package device

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/arbiter/arbitertest"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/witness"
	"github.com/quorate/quorate/pkg/witness/witnesstest"
)

// document is the name of the test cluster's object at an interval of one second.
const document = "abcdef0123456789-1000000000"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, a *arbitertest.Arbiter, interval time.Duration) witness.Device {
	t.Helper()
	d, err := Open(a.Endpoint, witnesstest.Cluster, interval)
	must(t, err)
	t.Cleanup(func() { d.Close() })
	return d
}

// hold returns the device and key of node 1, which holds the witness.
func hold(t *testing.T, a *arbitertest.Arbiter) (witness.Device, reservation.Key) {
	t.Helper()
	d, me := open(t, a, time.Second), witnesstest.Key(t, 1, 1)
	must(t, d.Register(t.Context(), me))
	must(t, d.Take(t.Context(), me, 0))
	return d, me
}

func look(t *testing.T, d witness.Device, me reservation.Key) witness.Status {
	t.Helper()
	st, err := d.Look(t.Context(), me)
	must(t, err)
	return st
}

func TestConformance(t *testing.T) {
	witnesstest.Run(t, func(t *testing.T) witnesstest.Open {
		a := arbitertest.Start(t, nil)
		return func(t *testing.T, _ model.NodeID) witness.Device { return open(t, a, time.Second) }
	})
}

func TestEachIntervalHasItsOwnReservation(t *testing.T) {
	a := arbitertest.Start(t, nil)
	_, me := hold(t, a)
	if st := look(t, open(t, a, 2*time.Second), me); st.ID != 0 || st.Holder != 0 {
		t.Errorf("at another interval: %+v", st)
	}
}

func TestRollbackEndsTheIdentity(t *testing.T) {
	a, ctx := arbitertest.Start(t, nil), t.Context()
	c := arbitertest.Client(t, a.Endpoint)
	d, me := hold(t, a)
	snapshot, err := c.Get(ctx, document)
	must(t, err)
	before := look(t, d, me)
	for range 2 {
		must(t, c.Delete(ctx, document))
		must(t, c.Put(ctx, document, "", snapshot.Data))
		if st := look(t, d, me); st.ID != 0 || st.Holder != 0 {
			t.Fatalf("after the rollback: %+v", st)
		}
		must(t, d.Register(ctx, me))
		if st := look(t, open(t, a, time.Second), me); st.ID == before.ID || st.ID == 0 || st.Holder != 0 {
			t.Fatalf("a node that has seen nothing finds %+v", st)
		}
	}
}

func TestUnsafeServerGetsNoIdentity(t *testing.T) {
	d, me := open(t, arbitertest.Start(t, arbitertest.EveryWriterWins), time.Second), witnesstest.Key(t, 1, 1)
	if err := d.Register(t.Context(), me); !errors.Is(err, witness.ErrRefused) || look(t, d, me).ID != 0 {
		t.Errorf("register: %v", err)
	}
}

func TestStatesDoNotAccumulate(t *testing.T) {
	var failSwaps atomic.Bool
	a := arbitertest.Start(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if failSwaps.Load() && r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, document) {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
	d, me := hold(t, a)
	const lastSaved = 3
	for version := uint64(1); version < 8; version++ {
		failSwaps.Store(version > lastSaved)
		err := d.Save(t.Context(), me, witness.Content{ClusterID: witnesstest.Cluster, State: []byte("state"), StateVersion: version})
		if failSwaps.Swap(false) != (err != nil) {
			t.Fatalf("save %d: %v", version, err)
		}
		look(t, d, me)
		must(t, d.Close()) // waits for the deletions
	}
	if names, err := arbitertest.Client(t, a.Endpoint).List(t.Context()); err != nil || len(names) != 4 {
		t.Errorf("objects: %v, %v; want the probe, the document, its state and the last attempt", names, err)
	}
	if c, err := d.Load(t.Context()); err != nil || c.StateVersion != lastSaved || c.StateLost {
		t.Errorf("loaded %+v, %v", c, err)
	}
}

func TestFrozenDocument(t *testing.T) {
	write := func() ([]byte, error) {
		a := arbitertest.Start(t, nil)
		hold(t, a)
		o, err := arbitertest.Client(t, a.Endpoint).Get(t.Context(), document)
		return o.Data, err
	}
	frozen.Each(t, "arbiter/document.json", write, func(t *testing.T, s frozen.Sample) {
		a := arbitertest.Start(t, nil)
		must(t, arbitertest.Client(t, a.Endpoint).Put(t.Context(), document, "", s.Bytes))
		frozen.WantValues(t, s, look(t, open(t, a, time.Second), witnesstest.Key(t, 2, 1)))
	})
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"format":1,"id":"7","revision":2,"document":{}}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if e, err := decode(raw); (err == nil) != (e.ID != 0 && e.Document != nil) {
			t.Errorf("decoded %+v, %v", e, err)
		}
	})
}
