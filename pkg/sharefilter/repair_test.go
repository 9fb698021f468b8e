package sharefilter_test

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/internal/netrepair/repairtest"
	"github.com/quorate/quorate/pkg/sharefilter"
)

func (l *lan) installRepairing(cfg sharefilter.Config, pin bool) {
	l.t.Helper()
	for _, h := range l.hosts {
		h.must(func() error {
			tables, err := netrepair.Open(pin)
			if err != nil {
				return err
			}
			l.t.Cleanup(func() { _ = tables.Close() })
			if h.Kernel, err = sharefilter.NewRepairing(cfg, tables); err != nil {
				return err
			}
			return h.Install(l.t.Context())
		})
	}
}

func (h *host) shell(script string) {
	h.t.Helper()
	h.must(func() error { return repairtest.Shell(script) })
}

// TestRepair: each client is answered by its own member alone; with pinned tables even before the repair.
func TestRepair(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	repairtest.BothWays(t, func(t *testing.T, pin bool) {
		eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
			l := newLAN(t, 2)
			l.installRepairing(cfg, pin)
			h, to := l.hosts[0], netip.AddrPortFrom(cfg.Address.Addr(), 53)
			l.serveUDP(to)
			r := balance.Rule{Name: "dns", From: 1, To: 1000, Mode: balance.Multiple}
			answered := func() error {
				for n := range 10 {
					from := netip.AddrPortFrom(clientOf(cfg, 1+n*137), uint16(2000+n))
					if hosts, err := ask(from, to, patience); !slices.Equal(hosts, []int{cfg.BucketOf(&r, from) % 2}) {
						return errors.Join(err, fmt.Errorf("affinity %s: client %s is answered by %v", r.Affinity, from, hosts))
					}
				}
				return nil
			}
			for _, r.Affinity = range []balance.Affinity{balance.AffinitySingle, balance.AffinityNone, balance.AffinityNetwork} {
				l.set(l.share(r, func(b int) int { return b % 2 }, false))
				// This also resolves the neighbours: nft restores the IPv6 discovery rules without their checksum update.
				l.client.must(answered)
				h.shell(repairtest.ReloadSaved)
				l.client.must(answered)
				if h.shell("nft flush ruleset"); pin {
					l.client.must(answered)
				}
				h.must(h.RepairRules)
				h.must(func() error { return h.Check(t.Context()) })
				l.client.must(answered)
			}
			h.shell(fmt.Sprintf("ip address del %s/%d dev eth0", to.Addr(), to.Addr().BitLen()))
			repair := func() error { _, err := h.RepairInterface(); return errors.Join(err, h.RepairRules()) }
			h.must(repair)
			l.client.must(answered)
			h.must(func() error { return h.Remove(t.Context()) })
			h.must(repair)
			h.shell(`test -z "$(nft list ruleset; ip address show to ` + to.Addr().String() + `)"`)
		})
	})
}

// TestSavedRulesetLoads: nft can load its own listing of every kind of rule.
func TestSavedRulesetLoads(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	eachFamily(t, func(t *testing.T, cfg sharefilter.Config) {
		l := newLAN(t, 1)
		h := l.hosts[0]
		h.bridge()
		h.must(func() error { return sysctl("ipv4/conf/br0/forwarding", "1", "ipv6/conf/all/forwarding", "1") })
		cfg.Link, cfg.Containers = "br0", map[string]netip.Addr{"one": cfg.Address.Addr().Next()}
		l.installRepairing(cfg, true)
		h.shell(repairtest.ReloadSaved)
		r := web
		r.Sticky = time.Minute
		holdings := l.share(r, func(b int) int { return b % 64 }, false)
		holdings[0].Containers = []string{"one"}
		l.set(holdings)
		h.shell(repairtest.ReloadSaved)
	})
}
