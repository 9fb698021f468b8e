// Package repair tests, on stock hosts, that firewalls and network managers restart nothing.
package repair

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	owner   = "node-a"
	guarded = "nft list set arp quorate managed4 | grep -q 10.77.2.101 && nft list chain inet quorate in | grep -q drop"
	// networkManager takes lan0 over from systemd-networkd.
	networkManager = `printf '[keyfile]\nunmanaged-devices=*,except:interface-name:lan0\n[device]\nmatch-device=interface-name:lan0\nmanaged=1\n' \
  >/etc/NetworkManager/conf.d/lab.conf
systemctl stop systemd-networkd.socket systemd-networkd; systemctl start NetworkManager
nmcli connection add type veth peer unused con-name lan ifname lan0 ip4 10.77.2.11/24 ip6 fd77:2::11/64
nmcli connection up lan`
)

var shop = beside.Site{Group: "shop", Home: owner, URL: "http://10.77.2.101/"}

var mishaps = []struct {
	name, script string
	// lossless mishaps cost no request.
	lossless bool
}{
	{"nftables reload", "for i in 1 2 3 4 5; do systemctl reload nftables; done; systemctl restart nftables", true},
	{"flush storm", "for i in $(seq 50); do nft flush ruleset; done", true},
	{"saved ruleset", "{ echo flush ruleset; nft list ruleset; } >/tmp/saved; sleep 2; nft -f /tmp/saved", true},
	{"flush chain", "nft flush chain inet quorate in", true},
	{"flush gate", "nft flush set inet quorate gate", false},
	{"agent restart", "systemctl restart quorate-agent", true},
	{"address removed", "ip address del 10.77.2.101/24 dev lan0", false},
	{"networkd restart", "systemctl restart systemd-networkd", false},
	{"all addresses removed", "ip address flush dev lan0 scope global; sleep 0.5; networkctl reconfigure lan0", false},
	{"firewalld", "firewall-offline-cmd --set-default-zone=trusted; systemctl start firewalld; firewall-cmd --reload; systemctl stop firewalld", false},
	{"NetworkManager", networkManager + "; sleep 1; nmcli device reapply lan0; systemctl restart NetworkManager", false},
}

func TestPinned(t *testing.T) {
	bed := up(t)
	survive(t, bed, true)
	// A host that hangs right after a reload must still fall silent.
	c := bed.BeginUnaudited(t, "with agent and guardian stopped, nothing ends the processes")
	c.Host(owner).Run("systemctl kill --kill-whom=all --signal=STOP quorate-agent; nft flush ruleset")
	c.Must(c.Freeze(c.Ctx, owner))
	c.Served(shop, owner)
	c.Must(c.Thaw(c.Ctx, owner))
}

func TestUnpinned(t *testing.T) { survive(t, up(t, "--unpinned-rules"), false) }

func up(t *testing.T, agentArgs ...string) *e2etest.Suite {
	t.Helper()
	e2etest.Long(t)
	return e2etest.Up(t, e2etest.Suite{Options: lab.Options{Name: "repair", Systemd: true, AgentArgs: agentArgs}, Sites: []beside.Site{shop}, Timeout: time.Hour})
}

func survive(t *testing.T, bed *e2etest.Suite, pinned bool) {
	t.Run("mishaps", func(t *testing.T) {
		c := bed.Begin(t)
		for _, m := range mishaps {
			c.Step(m.name, func(c *e2etest.Test) {
				before := c.Visited(shop)
				if m.lossless {
					defer beside.Quiet(c.T, c.Watch(shop))
				}
				c.Host(owner).Run(m.script)
				time.Sleep(3 * time.Second) // an address that is taken for failed is restarted within this time
				c.Host(owner).Run(guarded)
				if after := c.Visited(shop); after.Host != owner || after.PID != before.PID {
					c.Errorf("the application was restarted: %+v, then %+v", before, after)
				}
			})
		}
		c.Await("Events report the repairs", func(ctx context.Context) (bool, string, error) {
			events, err := c.Cluster.Events(ctx, "Node", owner)
			all := fmt.Sprint(events)
			return strings.Contains(all, "FirewallRulesRestored") && strings.Contains(all, "AddressRestored"), all, err
		})
		if got := c.Node(owner).Status.Agent.Guards.RulesPinned; got != pinned {
			t.Errorf("rulesPinned = %v", got)
		}
	})
}
