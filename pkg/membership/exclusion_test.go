package membership

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// excludeThird excludes node 3, and returns how long it stays away, up to the limit. It calls fault once a second.
func (c *cluster) excludeThird(limit time.Duration, fault func(*cluster)) time.Duration {
	began := c.now
	c.machines[3].cfg.ExcludeBlockers = true
	c.machines[3].exclude(began)
	for c.status(3).Excluded && c.now-began < limit {
		fault(c)
		c.run(time.Second)
	}
	return c.now - began
}

func TestR17EndOfAnExclusion(t *testing.T) {
	const never = time.Minute
	fullDisk := func(c *cluster) { c.machines[3].SetWait("disk", Wait{For: []model.NodeID{3}}, c.now) }
	for name, tc := range map[string]struct {
		fault func(*cluster)
		want  time.Duration
	}{
		"repaired":          {func(*cluster) {}, 10 * time.Second},
		"full disk":         {fullDisk, never},
		"broken connection": {func(c *cluster) { c.machines[3].SetLinks(map[model.NodeID]bool{1: false}) }, never},
		"shutdown":          {func(c *cluster) { c.machines[3].Leave(c.now) }, 0},
		"others without quorum": {func(c *cluster) {
			fullDisk(c)
			c.isolate(1, true)
		}, 6 * time.Second},
	} {
		got := newCluster(t, 3).form().excludeThird(never, tc.fault)
		if got < tc.want || got > tc.want+2*time.Second {
			t.Errorf("%s: excluded for %v, want %v", name, got, tc.want)
		}
	}
}

func TestR17RepeatedExclusionsGrow(t *testing.T) {
	c := newCluster(t, 3).form()
	for _, seconds := range []int{10, 20, 40, 80, 160, 300, 300} {
		want := time.Duration(seconds) * time.Second
		if got := c.excludeThird(time.Hour, func(*cluster) {}); got < want || got > want+time.Second {
			t.Fatalf("excluded for %v, want %v", got, want)
		}
	}
}

// Broken connections decide first who leaves, so a complaint about an idle member can exclude one that serves.
func TestR17VoteChangeSparesServingMembers(t *testing.T) {
	const self, peer, awaited model.NodeID = 1, 2, 3

	for name, tc := range map[string]struct {
		serving, unlinked model.NodeID
		wantSpared        bool
	}{
		"the awaited member serves":                     {serving: awaited, wantSpared: true},
		"a peer serves":                                 {serving: peer},
		"a peer serves, and has a broken connection":    {serving: peer, unlinked: peer, wantSpared: true},
		"this node serves, and has one":                 {serving: self, unlinked: peer, wantSpared: true},
		"the broken connection is the awaited member's": {serving: self, unlinked: awaited},
	} {
		c := newCluster(t, 3).form()
		m := c.machines[self]
		m.cfg.ExcludeBlockers = true
		m.SetWait("served groups", Wait{Serving: []model.NodeID{tc.serving}}, c.now)
		m.SetLinks(map[model.NodeID]bool{peer: tc.unlinked != peer, awaited: tc.unlinked != awaited})

		if got := m.spares(awaited, c.now); got != tc.wantSpared {
			t.Errorf("%s: the awaited member is spared: %t, want %t", name, got, tc.wantSpared)
		}
	}
}

// A member that is behind gives no vote, but the record that it blocks still counts on that vote. Sparing it would let
// one more failure end the quorum.
func TestR17VoteChangeNamesAServingMemberThatIsBehind(t *testing.T) {
	const self, awaited model.NodeID = 1, 3

	for _, behind := range []bool{false, true} {
		c := newCluster(t, 3).form()
		c.run(5 * time.Second)
		m := c.machines[self]
		m.cfg.ExcludeBlockers = true
		if behind {
			m.peer(awaited).View = nil
		}

		m.SetWait("served groups", Wait{Serving: []model.NodeID{awaited}}, c.now)
		m.SetWait(voteChange, Wait{For: []model.NodeID{awaited}, Patience: votePatience}, c.now)
		m.exclusion.waits[voteChange].since[awaited] -= 2 * votePatience

		if named := m.names(voteChange, awaited, c.now); named != behind {
			t.Errorf("the member is behind: %t, but it is named: %t", behind, named)
		}
	}
}
