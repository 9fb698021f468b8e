package twonode

import (
	"testing"
	"time"

	"github.com/quorate/quorate/test/lab"
)

// Both hosts live and no longer hear each other: exactly one of them serves, and it holds the witness; a live holder keeps it.
func TestSplitInTheMiddle(t *testing.T) {
	c := bed.Begin(t)
	who := held(c, "")
	cl := watch(c)
	c.Must(c.SplitHosts(c.Ctx, hosts[:1], hosts[1:]))
	held(c, who)
	cl.servedBy(c, who)
	c.NothingOn(t, c.Ctx, other(who), sites...)
	if now, err := holder(c.Ctx); err != nil || now != who {
		t.Errorf("the witness went from %s to %s (%v): a live holder always wins", who, now, err)
	}
	c.Must(c.HealAll(c.Ctx))
	c.AwaitUp(hosts...)
}

// The host that holds the witness dies: the other one takes the witness from it, and serves all.
func TestPowerCutOfTheHolder(t *testing.T) {
	c := bed.Begin(t)
	who := held(c, "")
	cl := watch(c)
	c.PowerCut(who)
	cl.servedBy(c, other(who))
	held(c, other(who))
	c.PowerOn(who)
	c.AwaitUp(hosts...)
}

// The other host dies: the holder serves all, and its own group never stops.
func TestPowerCutOfTheChallenger(t *testing.T) {
	c := bed.Begin(t)
	who := held(c, "")
	cl := watch(c)
	c.PowerCut(other(who))
	cl.servedBy(c, who)
	if now, err := holder(c.Ctx); err != nil || now != who {
		t.Errorf("the witness went from %s to %s (%v)", who, now, err)
	}
	c.PowerOn(other(who))
	c.AwaitUp(hosts...)
}

// The hosts are split, and the holder has lost its clients' network: it is of no use to anybody, so it yields to the other one.
func TestHolderWithoutClientsYields(t *testing.T) {
	c := bed.Begin(t)
	who := held(c, "")
	c.Must(c.CableOut(c.Ctx, who, "lan", true))
	c.Must(c.Cut(c.Ctx, lab.Link{A: hosts[0], B: hosts[1], Network: "hb"}))
	for _, s := range sites {
		c.AwaitOnline(s.Group, other(who))
		if by := c.Ask(s).Host; by != other(who) {
			t.Errorf("%s is served by %s", s.Group, by)
		}
	}
	held(c, other(who))
	c.NothingOn(t, c.Ctx, who, sites...)
	c.Must(c.HealAll(c.Ctx))
	c.AwaitUp(hosts...)
}

// The witness disk fails for both hosts while both are up: they still have a majority without it, and nothing stops.
func TestWitnessLost(t *testing.T) {
	c := bed.Begin(t)
	held(c, "")
	cl := watch(c)
	for _, host := range hosts {
		c.Must(c.DiskFail(c.Ctx, host, lab.WitnessDisk))
	}
	time.Sleep(6 * time.Second)
	cl.quiet(c)
	for _, host := range hosts {
		c.Must(c.DiskHeal(c.Ctx, host, lab.WitnessDisk))
	}
	held(c, "")
}

// One host dies, then the last one: the one that died first knows less, and does not serve alone; with the last one standing it does.
func TestLastOneStanding(t *testing.T) {
	c := bed.Begin(t)
	who := held(c, "")
	first, last := other(who), who
	c.PowerCut(first)
	for _, s := range sites {
		c.AwaitOnline(s.Group, last)
	}
	before := [2]int{}
	for i, s := range sites {
		before[i] = c.Ask(s).Count
	}
	time.Sleep(2 * time.Second) // the vote record follows the view
	c.PowerCut(last)
	c.PowerOn(last)
	// The status still says Online from before the power cut, so only a client's answer shows that the host serves alone.
	for i, s := range sites {
		if count := c.Served(s, first).Count; count <= before[i] {
			t.Errorf("%s counted %d before, and %d now: visits are lost", s.Group, before[i], count)
		}
	}
	c.PowerOn(first)
	c.AwaitUp(hosts...)
}
