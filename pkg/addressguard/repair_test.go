package addressguard_test

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/internal/netrepair/repairtest"
)

func repairing(t *testing.T, pin bool) (*addressguard.Kernel, *netrepair.Tables) {
	t.Helper()
	tables, err := netrepair.Open(pin)
	must(t, err)
	t.Cleanup(func() { must(t, errors.Join(tables.Close(), repairtest.Shell("nft flush ruleset"))) })
	if tables.Pinned() != pin {
		t.Fatalf("Pinned() = %v", tables.Pinned())
	}
	k, err := addressguard.NewRepairing(tables)
	must(t, err)
	return k, tables
}

func served(t *testing.T, k *addressguard.Kernel, prefix string) *client {
	t.Helper()
	must(t, k.Resume(addressguard.BootTime()+time.Hour))
	must(t, k.Add(netip.MustParsePrefix(prefix).Addr()))
	return newClient(t, netpair.New(t), prefix)
}

func (c *client) expect(answers bool, when string) {
	c.t.Helper()
	wait := 30 * time.Millisecond
	if answers {
		wait = 5 * time.Second
	}
	if c.ask(wait) != answers {
		c.t.Fatalf("%s: answers = %v, want %v", when, !answers, answers)
	}
}

func TestRepair(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	repairtest.BothWays(t, func(t *testing.T, pin bool) {
		k, _ := repairing(t, pin)
		c := served(t, k, families["IPv4"])
		for _, script := range []string{
			"nft flush ruleset", "nft delete table inet quorate", "nft flush table inet quorate", "nft flush chain inet quorate in",
			"nft flush set inet quorate gate", "nft flush set inet quorate managed4", "nft add table inet quorate '{ flags dormant; }'",
			"nft add element inet quorate silent4 '{ 10.9.0.50 }'", repairtest.ReloadSaved, repairtest.AppendSaved,
		} {
			must(t, k.Resume(addressguard.BootTime()+time.Hour))
			must(t, repairtest.Shell(script))
			must(t, k.Renew(addressguard.BootTime()+time.Hour)) // may come before the notification
			must(t, k.Repair())
			c.expect(true, script)
			must(t, k.Silence())
			c.expect(false, script)
		}
		must(t, repairtest.Shell("nft flush ruleset"))
		must(t, k.Remove(c.ip))
		must(t, repairtest.Shell(`test -z "$(nft list ruleset)"`))
	})
}

// TestSavedRulesetStillGuards: nft's listing of the rules means the same as the rules.
func TestSavedRulesetStillGuards(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	k, _ := repairing(t, false)
	c := served(t, k, families["IPv6"])
	must(t, repairtest.Shell(repairtest.ReloadSaved))
	c.expect(true, "before any repair")
	must(t, k.Silence())
	c.expect(false, "after the lease")
}

// TestFlushThenHang: only a pinned guard holds without the agent, and no repair revives an expired lease.
func TestFlushThenHang(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	repairtest.BothWays(t, func(t *testing.T, pin bool) {
		k, _ := repairing(t, pin)
		c := served(t, k, families["IPv4"])
		must(t, k.Renew(addressguard.BootTime()+time.Second))
		must(t, repairtest.Shell("nft flush ruleset"))
		time.Sleep(1100 * time.Millisecond)
		c.expect(!pin, "after the lease")
		if err := k.Renew(addressguard.BootTime() + time.Hour); !errors.Is(err, addressguard.ErrSilent) {
			t.Errorf("late Renew() = %v", err)
		}
		must(t, k.Repair())
		c.expect(false, "after a late repair")
	})
}

func TestGuardOutlivesAgent(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	first, tables := repairing(t, true)
	c := served(t, first, families["IPv4"])
	must(t, tables.Close())
	second, tables := repairing(t, true)
	c.expect(true, "after a restart")
	must(t, second.Silence())
	must(t, repairtest.Shell("nft flush ruleset"))
	c.expect(false, "after a flush")
	must(t, addressguard.Seal())
	must(t, tables.Close())
	c.expect(false, "after the guardian has killed the agent")
	must(t, newGuard(t).Remove(c.ip))
	must(t, repairtest.Shell(`test -z "$(nft list ruleset)"`))
}

func TestPreparedGuardBlocks(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	for _, meanwhile := range []string{"true", "nft flush ruleset"} {
		repairtest.BothWays(t, func(t *testing.T, pin bool) {
			k, _ := repairing(t, pin)
			k.Prepare()
			must(t, repairtest.Shell("nft list table inet quorate && "+meanwhile))
			c := served(t, k, families["IPv4"])
			c.expect(true, "with a lease")
			must(t, k.Silence())
			c.expect(false, "without a lease")
		})
	}
	k, _ := repairing(t, true)
	k.Prepare()
	must(t, repairtest.Shell("for i in $(seq 100); do nft list tables | grep quorate || exit 0; sleep 0.1; done; false"))
}

func TestFailedRenewalsShowInTheState(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	k, tables := repairing(t, false)
	c := served(t, k, families["IPv4"])
	const lease = time.Second
	must(t, k.Renew(addressguard.BootTime()+lease))
	must(t, tables.Close())
	time.Sleep(lease + lease/10)
	for i, extend := range []func(time.Duration) error{k.Renew, k.Resume} {
		err := extend(addressguard.BootTime() + time.Hour)
		c.expect(false, "after a failed renewal")
		if state := k.State(c.ip); err == nil || state != addressguard.Silent {
			t.Errorf("call %d: the address is %s after the error %v", i, state, err)
		}
	}
}

// An agent begins with Resume, both after a restart and when its node gains quorum.
func TestFailedResumeShowsInTheState(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	const lease = 2 * time.Second
	for _, before := range []addressguard.State{addressguard.Leased, addressguard.Waiting} {
		t.Run(string(before), func(t *testing.T) {
			k, tables := repairing(t, false)
			ip := netip.MustParsePrefix(families["IPv4"]).Addr()
			if before == addressguard.Leased {
				must(t, k.Resume(addressguard.BootTime()+lease))
			}
			must(t, k.Add(ip))
			must(t, tables.Close())
			for range 2 {
				if k.Resume(addressguard.BootTime()+time.Hour) == nil {
					t.Fatal("Resume succeeded without a connection")
				}
			}
			if before == addressguard.Leased {
				if state := k.State(ip); state != before {
					t.Errorf("the address is %s within its lease", state)
				}
				time.Sleep(lease)
			}
			if state := k.State(ip); state != addressguard.Silent {
				t.Errorf("the address is %s without a lease", state)
			}
		})
	}
}
