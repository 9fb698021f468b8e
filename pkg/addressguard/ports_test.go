package addressguard_test

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/internal/netrepair/repairtest"
)

// tap is this host's end of the cable. The peer plays the guest.
const tap = "q0"

func anHour() time.Duration { return addressguard.BootTime() + time.Hour }

// bridgedGuest returns a client that reaches this host only through the bridge port tap.
func bridgedGuest(t *testing.T) *client {
	t.Helper()
	need.Test(t, need.Network, need.Programs("nft", "ip", "bridge", "ping"))
	p := netpair.New(t)
	must(t, repairtest.Shell("ip address flush q0; ip link add br0 up type bridge; ip link set q0 master br0"))
	t.Cleanup(func() { must(t, repairtest.Shell("ip link delete br0")) })
	var err error
	p.Link, err = netlink.LinkByName("br0")
	must(t, err)
	c := newClient(t, p, families["IPv4"])
	c.expect(true, "without a guard")
	return c
}

func wantPort(t *testing.T, g addressguard.PortGuard, want addressguard.State) {
	t.Helper()
	if got := g.PortState(tap); got != want {
		t.Fatalf("the port is %q, want %q", got, want)
	}
}

func wantNoRules(t *testing.T) {
	t.Helper()
	must(t, repairtest.Shell(`test -z "$(nft list ruleset)"`))
}

func TestPortPassesOnlyDuringTheLease(t *testing.T) {
	c := bridgedGuest(t)
	k, _ := repairing(t, true)
	must(t, k.Resume(anHour()))
	must(t, k.ReleasePort(tap))
	wantNoRules(t)
	must(t, k.GuardPort(tap))
	c.expect(true, "with a lease")

	must(t, k.Renew(addressguard.BootTime()+time.Second))
	must(t, repairtest.Shell("nft flush ruleset"))
	time.Sleep(1100 * time.Millisecond)
	must(t, repairtest.Shell("ip link set q0 type bridge_slave fdb_flush"))
	c.expect(false, "after the lease")
	if repairtest.Shell("bridge fdb show dev q0 | grep "+c.pair.PeerMAC.String()) == nil {
		t.Error("the bridge has received a frame after the lease")
	}
	if err := k.Renew(anHour()); !errors.Is(err, addressguard.ErrSilent) {
		t.Errorf("late Renew() = %v", err)
	}
	must(t, k.Repair())
	wantPort(t, k, addressguard.Silent)
	c.expect(false, "after a late renewal")

	must(t, k.ReleasePort(tap))
	wantNoRules(t)
	c.expect(true, "after the release")
}

func TestBlockedPortOutlastsLeasesAndAgents(t *testing.T) {
	c := bridgedGuest(t)
	first, tables := repairing(t, true)
	must(t, first.BlockPort(tap))
	must(t, tables.Close())
	second, _ := repairing(t, true)
	must(t, second.Resume(anHour()))
	wantPort(t, second, addressguard.Silent)
	c.expect(false, "while it is blocked")
	must(t, second.GuardPort(tap))
	wantPort(t, second, addressguard.Leased)
	c.expect(true, "once it is guarded")
}

func TestPortRulesAreRepaired(t *testing.T) {
	repairtest.BothWays(t, func(t *testing.T, pin bool) {
		c := bridgedGuest(t)
		k, _ := repairing(t, pin)
		must(t, k.GuardPort(tap))
		for _, script := range []string{"nft flush ruleset", "nft flush table bridge quorate", repairtest.ReloadSaved} {
			must(t, k.Resume(anHour()))
			must(t, repairtest.Shell(script))
			must(t, k.Repair())
			c.expect(true, script)
			must(t, k.Silence())
			c.expect(false, script)
		}
		must(t, repairtest.Shell(repairtest.ReloadSaved))
		c.expect(false, "with the saved rules alone")
	})
}

func TestPortGuardOutlivesAgent(t *testing.T) {
	c := bridgedGuest(t)
	first, tables := repairing(t, true)
	must(t, first.Resume(anHour()))
	must(t, first.GuardPort(tap))
	must(t, tables.Close())
	second, tables := repairing(t, true)
	wantPort(t, second, addressguard.Leased)
	c.expect(true, "after a restart")
	must(t, repairtest.Shell("nft flush ruleset"))
	must(t, addressguard.Seal())
	must(t, tables.Close())
	c.expect(false, "after the guardian has killed the agent")
	must(t, newGuard(t).ReleasePort(tap))
	wantNoRules(t)
}

// The guest is a third host, in a namespace of its own. The table watch drops all bridged IPv4 that is not exempt.
func TestBridgedTrafficIsNotTracked(t *testing.T) {
	c := bridgedGuest(t)
	if err := os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("1"), 0); err != nil {
		t.Skipf("this kernel has not loaded br_netfilter: %v", err)
	}
	name := addressguard.PortName(net.HardwareAddr{0x52, 0x54, 0, 0, 0, 1})
	k, _ := repairing(t, true)
	must(t, k.Resume(anHour()))
	must(t, repairtest.Shell(`nft add table ip watch; nft add chain ip watch pass '{ type filter hook forward priority 0; }'
		nft add rule ip watch pass ct state != untracked drop`))
	must(t, repairtest.Shell("ip link add "+name+" up master br0 type veth peer name guest address 52:54:00:00:00:01"))
	defer func() { must(t, repairtest.Shell("ip link delete "+name)) }()
	ping := func(seconds string) error {
		return repairtest.Shell(`unshare -n sh -ec '
			nsenter -n -t $PPID ip link set guest netns $$
			trap "ip link set guest netns $PPID" EXIT
			ip address add 10.9.0.3/24 dev guest; ip link set guest up
			ping -c 1 -i 0.2 -w ` + seconds + ` 10.9.0.2'`)
	}
	if ping("1") == nil {
		t.Fatal("tracked traffic passes")
	}
	must(t, k.GuardPort(name))
	must(t, repairtest.Shell(repairtest.ReloadSaved))
	must(t, ping("10"))
	c.expect(true, "beside a guest")
	must(t, errors.Join(k.Repair(), k.ReleasePort(name), repairtest.Shell("nft delete table ip watch")))
	wantNoRules(t)
}

func TestFakePorts(t *testing.T) {
	f := addressguard.NewFake(nil)
	must(t, f.BlockPort(tap))
	must(t, f.Resume(time.Second))
	wantPort(t, f, addressguard.Silent)
	must(t, f.GuardPort(tap))
	wantPort(t, f, addressguard.Leased)
	must(t, f.ReleasePort(tap))
	wantPort(t, f, addressguard.Unmanaged)
	if f.GuardPort("") == nil || f.GuardPort("sixteen-bytes-xx") == nil {
		t.Error("an impossible name was accepted")
	}
}
