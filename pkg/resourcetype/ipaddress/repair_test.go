package ipaddress

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/internal/netrepair/repairtest"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

func TestRepairInPlace(t *testing.T) {
	for family, tc := range map[string]struct{ address, gateway, own string }{
		"-4": {"10.9.0.50/24", "10.9.0.2", "10.9.0.1/24"}, "-6": {"fd09::50/64", "fd09::2", "fd09::1/64"},
	} {
		t.Run(family, func(t *testing.T) {
			netpair.New(t)
			guard, inst := leasedGuard(), with("a", tc.address, `"sourceRoutes":{"gateway":"`+tc.gateway+`"}`)
			must(t, New(guard).Online(t.Context(), inst))
			typ, repairs := New(guard), make(chan string, 100)
			typ.OnRepair(func(what string) { repairs <- what })
			must(t, typ.Adopt(t.Context(), inst))
			failed, err := typ.Watch(t.Context(), inst)
			must(t, err)
			r := &typ.heldBy(inst).record
			ip := r.Address.Addr()
			for _, command := range []string{
				"address del " + tc.address + " dev q0", "rule del priority 20000",
				fmt.Sprint("route del default table ", r.Table), fmt.Sprint("route del ", r.Address.Masked(), " table ", r.Table),
				"address flush dev q0 scope global; sleep 0.1; ip address add " + tc.own + " dev q0",
			} {
				must(t, repairtest.Shell("ip "+family+" "+command))
				for repaired := false; !repaired; repaired = intact(r) == nil {
					select {
					case <-repairs:
					case err := <-failed:
						t.Fatalf("%s: %v", command, err)
					case <-time.After(10 * time.Second):
						t.Fatalf("%s: not repaired", command)
					}
				}
			}
			must(t, typ.Terminate(t.Context(), inst))
			<-failed
			if IsLocal(ip) || leftOf(t, familyOf(ip)) != 0 {
				t.Error("a stopped address was restored")
			}
			if own, err := find(netip.MustParsePrefix(tc.own).Addr()); len(own) != 1 {
				t.Errorf("the host's own address went with it: %v", err)
			}
		})
	}
}

func TestHostAddressStaysAway(t *testing.T) {
	netpair.New(t)
	typ, inst := New(leasedGuard()), instance("a", "10.9.0.50/24")
	must(t, typ.Online(t.Context(), inst))
	must(t, repairtest.Shell("ip address flush dev q0 scope global"))
	must(t, typ.LooksAlive(t.Context(), inst))
	typ.heldBy(inst).restored = time.Now().Add(-subnetTimeout)
	typ.recent.forget()
	for _, err := range []error{typ.LooksAlive(t.Context(), inst), typ.Online(t.Context(), inst)} {
		if resourcetype.PreconditionOf(err) != model.PreconditionNetwork {
			t.Errorf("got %v, want a missing network", err)
		}
	}
}

func TestDuplicateIsAPrecondition(t *testing.T) {
	netpair.New(t).AddPeerAddress(t, "10.9.0.50/24")
	err := New(leasedGuard()).Online(t.Context(), instance("a", "10.9.0.50/24"))
	if resourcetype.PreconditionOf(err) != model.PreconditionAddressInUse {
		t.Errorf("Online() = %v", err)
	}
}
