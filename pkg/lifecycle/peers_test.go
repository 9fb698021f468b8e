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
