//go:build mutation

package membership

import "testing"

// TestMutation covers R9a, which only avoids a needless loss of quorum, so the simulations have no invariant for it.
func TestMutation(t *testing.T) {
	grantsAfterExclusion := func(t *testing.T) bool {
		c := newCluster(t, 3).form()
		m := c.machines[1]
		p := m.peer(2)
		p.NotReady, m.stale = true, true
		m.propose(c.now)
		return m.grants(p, c.now)
	}
	t.Run("R9", func(t *testing.T) {
		if !grantsAfterExclusion(t) {
			t.Fatal("the real code withholds the grant at once")
		}
		Disabled = R9
		defer func() { Disabled = "" }()
		if grantsAfterExclusion(t) {
			t.Fatal("the mutant still grants")
		}
		t.Log("R9a: a member loses its grant as soon as it is outside the proposal")
	})
}
