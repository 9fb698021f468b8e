package lifecycle

import (
	"slices"
	"testing"
)

func TestPeers(t *testing.T) {
	m := &Machine{saved: SavedGroup{Desired: Desired{Run: true}}}
	add := func(name string, on ...string) *resource {
		r := &resource{inSpec: true, spec: Resource{UID: name, Name: name, Online: true}, SavedResource: SavedResource{Phase: PhaseOnline}}
		for _, provider := range on {
			r.spec.DependsOn = append(r.spec.DependsOn, On(provider))
		}
		m.resources = append(m.resources, r)
		return r
	}
	add("disk")
	add("own", "disk")
	add("peer", "disk")
	add("later", "peer")
	add("broken").Failed = true
	add("stranded", "broken")
	add("off", "disk").spec.Online = false
	want := func(op Op, peers ...string) {
		t.Helper()
		m.evaluateAll()
		if got := m.Peers("own", op, []string{"own", "peer", "later", "stranded", "off"}); !slices.Equal(got, peers) {
			t.Errorf("%s: got %v, want %v", op, got, peers)
		}
	}
	want(OpOnline, "peer")
	want(OpOffline, "stranded", "off")
	m.saved.Desired.Run = false
	want(OpOffline, "later", "stranded", "off") // peer stops only after later
}

func TestConfinedFailureAsksForNoFailover(t *testing.T) {
	for _, confined := range []bool{false, true} {
		r := &resource{inSpec: true, spec: Resource{Name: "share", Kind: KindProcess, Online: true, Timing: Timing{Restart: Restart{Policy: RestartAlways}}}}
		m := &Machine{saved: SavedGroup{Desired: Desired{Run: true}}, resources: []*resource{r}}
		m.fail(r, Result{Err: "bad path", Confined: confined}.failure(ReasonStartFailed))
		if asked := m.saved.Failover != nil; !r.Failed || asked == confined {
			t.Errorf("confined %t: failed %t, failover %t", confined, r.Failed, asked)
		}
	}
}
