package ipaddress

import (
	"context"
	"net/netip"
	"testing"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/internal/netrepair/repairtest"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// serve starts and watches an address. The test fails if the address does.
func serve(t *testing.T, typ *Type, inst *resourcetype.Instance) (stop func()) {
	t.Helper()
	must(t, typ.Online(t.Context(), inst))
	return watchUntilStop(t, typ, inst)
}

func watchUntilStop(t *testing.T, typ *Type, inst *resourcetype.Instance) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	failed, err := typ.Watch(ctx, inst)
	must(t, err)
	stop = func() {
		cancel()
		must(t, <-failed)
		must(t, typ.Terminate(ctx, inst))
	}
	t.Cleanup(stop)
	return stop
}

func shell(t *testing.T, script string) {
	t.Helper()
	must(t, repairtest.Shell(script+" || { ip address; ip rule; ip route show table all; exit 1; }"))
}

func awaitShell(t *testing.T, script string) {
	t.Helper()
	shell(t, "for i in $(seq 200); do "+script+" && exit; sleep 0.05; done; false")
}

func TestPrefixIsIndependentOfOrder(t *testing.T) {
	for subnet, addresses := range map[string][2]string{
		"10.9.9.0/27": {"10.9.9.5/27", "10.9.9.6/27"}, "fd09:9::/64": {"fd09:9::5/64", "fd09:9::6/64"},
	} {
		for leaves := range 2 {
			t.Run(addresses[leaves], func(t *testing.T) {
				netpair.New(t)
				shell(t, "echo 0 | tee /proc/sys/net/ipv4/conf/*/promote_secondaries")
				typ := New(leasedGuard())
				var instances [2]*resourcetype.Instance
				for i, address := range addresses {
					instances[i] = instance(address, address)
					instances[i].Networks["lan"] = resourcetype.NetworkInfo{CIDRs: []string{"10.9.0.0/24", subnet}}
					must(t, typ.Online(t.Context(), instances[i]))
				}
				must(t, typ.Terminate(t.Context(), instances[leaves]))
				shell(t, "ip address | grep -F "+addresses[1-leaves])
				shell(t, "ip route show table all | grep -F "+subnet)
			})
		}
	}
}

func TestHostKeepsItsSourceAddress(t *testing.T) {
	for _, address := range []string{"10.9.0.5/24", "10.9.0.5/27", "10.9.0.5/16", "10.9.0.5/32", "fd09::3/64"} {
		t.Run(address, func(t *testing.T) {
			netpair.New(t)
			serve(t, New(leasedGuard()), instance("a", address))
			check := "ip address | grep -F " + address + " && ip route get 10.9.0.2 | grep 'src 10.9.0.1 '"
			shell(t, check+" && ip route get fd09::2 | grep 'src fd09::1 '")
			for _, promote := range []string{"0", "1"} { // a DHCP client renews the host's address
				shell(t, "echo "+promote+" | tee /proc/sys/net/ipv4/conf/*/promote_secondaries")
				shell(t, "ip address del 10.9.0.1/24 dev q0 && sleep 0.15 && ip address add 10.9.0.1/24 dev q0")
				awaitShell(t, check)
			}
		})
	}
}

func TestUpgradeCorrectsPrefixInPlace(t *testing.T) {
	netpair.New(t)
	guard, inst := leasedGuard(), instance("a", "10.9.0.50/24")
	must(t, inst.Save(record{Address: netip.MustParsePrefix("10.9.0.50/24"), Interface: "q0"}))
	must(t, guard.Add(netip.MustParseAddr("10.9.0.50")))
	// The kernel would delete this route if the address were missing for a moment.
	shell(t, "ip address add 10.9.0.50/32 dev q0 && ip route add 192.0.2.0/24 via 10.9.0.2 src 10.9.0.50")
	typ := New(guard)
	must(t, typ.Adopt(t.Context(), inst))
	watchUntilStop(t, typ, inst)
	awaitShell(t, "ip address | grep '10.9.0.50/24.*secondary' && ! ip address | grep 10.9.0.50/32")
	shell(t, "ip route | grep 192.0.2.0/24")
}

func TestNamedInterface(t *testing.T) {
	netpair.New(t)
	shell(t, "ip address flush dev q0 scope global")
	typ, missing := New(leasedGuard()), with("b", "10.9.0.51/24", `"interface":"q7"`)
	serve(t, typ, with("a", "10.9.0.50/24", `"interface":"q0"`))
	shell(t, "ip route get 10.9.0.2 | grep 'dev q0 src 10.9.0.50'")
	if err := typ.Online(t.Context(), missing); resourcetype.PreconditionOf(err) != model.PreconditionNetwork {
		t.Errorf("Online() = %v", err)
	}
	if found := typ.Check(t.Context(), missing.Spec); len(found) != 1 || found[0].Reason != problem.MissingInterface {
		t.Errorf("Check() = %v", found)
	}
}

func TestOutgoingTo(t *testing.T) {
	netpair.New(t)
	shell(t, "ip route add default via 10.9.0.2 metric 100 && ip route add 203.0.113.0/24 via 10.9.0.3")
	typ := New(leasedGuard())
	start := func(address, to string) func() {
		return serve(t, typ, with(address, address, `"sourceRoutes":{"gateway":"10.9.0.4","outgoingTo":"`+to+`"}`))
	}
	source := func(query, want string) string { return "ip route get " + query + " | grep -w 'src " + want + "'" }
	stopFirst, stopSecond := start("10.9.0.50/24", "0.0.0.0/0"), start("10.9.0.51/24", "0.0.0.0/0")
	stopNarrow := start("10.9.0.52/24", "198.51.100.7/24")
	shell(t, source("192.0.2.1 uid 33", "10.9.0.50"))
	shell(t, source("198.51.100.1 uid 33", "10.9.0.52"))
	shell(t, source("192.0.2.1 uid 0", "10.9.0.1"))
	shell(t, "ip route get 192.0.2.1 from 10.9.0.1 uid 33 | grep 'via 10.9.0.2'")
	stopFirst()
	for _, damage := range []string{
		"true", "ip rule del priority 20065", "ip rule del priority 20066", "ip address del 10.9.0.51/24 dev q0",
	} {
		shell(t, damage)
		awaitShell(t, source("192.0.2.1 uid 33", "10.9.0.51")+" && "+source("203.0.113.1 uid 33", "10.9.0.1"))
	}
	stopSecond()
	stopNarrow()
	shell(t, source("192.0.2.1 uid 33", "10.9.0.1")+" && ! ip rule | grep uidrange")
}
