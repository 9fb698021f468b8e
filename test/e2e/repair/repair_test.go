// Package repair tests, on stock hosts, that firewalls and network managers restart nothing.
package repair

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	owner   = "node-a"
	timeout = time.Minute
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
	{"address removed", "ip address del 10.77.2.101/32 dev lan0", false},
	{"networkd restart", "systemctl restart systemd-networkd", false},
	{"all addresses removed", "ip address flush dev lan0 scope global; sleep 0.5; networkctl reconfigure lan0", false},
	{"firewalld", "firewall-offline-cmd --set-default-zone=trusted; systemctl start firewalld; firewall-cmd --reload; systemctl stop firewalld", false},
	{"NetworkManager", networkManager + "; sleep 1; nmcli device reapply lan0; systemctl restart NetworkManager", false},
}

func TestPinned(t *testing.T) {
	bed := up(t)
	survive(t, bed, true)
	// A host that hangs right after a reload must still fall silent.
	ctx := t.Context()
	shell(t, bed, "systemctl kill --kill-whom=all --signal=STOP quorate-agent; nft flush ruleset")
	beside.Must(t, bed.Freeze(ctx, owner))
	bed.Served(t, ctx, shop, owner)
	beside.Must(t, bed.Thaw(ctx, owner))
}

func TestUnpinned(t *testing.T) { survive(t, up(t, "--unpinned-rules"), false) }

func up(t *testing.T, agentArgs ...string) *beside.Bed {
	t.Helper()
	need.Test(t, need.Cluster)
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	bed, err := beside.NewBed(t.Context(), lab.Options{Name: "repair", Hosts: 3, Systemd: true, AgentArgs: agentArgs}, "../../../config/samples/demo")
	if bed != nil {
		t.Cleanup(func() {
			if t.Failed() {
				beside.KeepLogs(bed.Lab)
			}
			beside.Must(t, bed.Down(context.Background()))
		})
	}
	beside.Must(t, err)
	beside.Must(t, bed.Home(t.Context(), shop))
	return bed
}

func shell(t *testing.T, bed *beside.Bed, script string) {
	t.Helper()
	if out, err := bed.Exec(t.Context(), owner, "sh", "-ec", script); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

func survive(t *testing.T, bed *beside.Bed, pinned bool) {
	t.Helper()
	ctx := t.Context()
	for _, m := range mishaps {
		t.Run(m.name, func(t *testing.T) {
			before := bed.Visited(t, ctx, shop)
			if m.lossless {
				defer beside.Quiet(t, bed.Watch(t, ctx, shop))
			}
			shell(t, bed, m.script)
			time.Sleep(3 * time.Second) // an address that is taken for failed is restarted within this time
			shell(t, bed, guarded)
			if after := bed.Visited(t, ctx, shop); after.Host != owner || after.PID != before.PID {
				t.Errorf("the application was restarted: %+v, then %+v", before, after)
			}
		})
	}
	beside.Must(t, observe.Wait(ctx, timeout, "Events report the repairs", func(ctx context.Context) (bool, string, error) {
		events, err := bed.Cluster.Events(ctx, "Node", owner)
		all := fmt.Sprint(events)
		return strings.Contains(all, "FirewallRulesRestored") && strings.Contains(all, "AddressRestored"), all, err
	}))
	node, err := bed.Cluster.Node(ctx, owner)
	beside.Must(t, err)
	if got := node.Status.Agent.Guards.RulesPinned; got != pinned {
		t.Errorf("rulesPinned = %v", got)
	}
}
