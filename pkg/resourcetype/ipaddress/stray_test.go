package ipaddress

import (
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/addressguard/netpair"
)

func addByHand(t *testing.T, link netlink.Link, address string, lifetime int) {
	t.Helper()
	a, err := netlink.ParseAddr(address)
	must(t, err)
	a.ValidLft, a.PreferedLft = lifetime, lifetime
	if a.IP.To4() == nil {
		a.Flags = unix.IFA_F_NODAD
	}
	must(t, netlink.AddrAdd(link, a))
}

// wantStray looks for the address and stops it. Only a stray is found and removed.
func wantStray(t *testing.T, typ *Type, address string, want bool) {
	t.Helper()
	inst := instance("standby", address)
	typ.recent.forget()
	description, err := typ.FindStray(t.Context(), inst)
	must(t, err)
	must(t, typ.StopStray(t.Context(), inst))
	left, err := find(netip.MustParsePrefix(address).Addr())
	must(t, err)
	if found := description != ""; found != want || (len(left) == 0) != want {
		t.Errorf("%s: found %q, and left %v", address, description, left)
	}
}

func TestAddressAddedByHandIsAStray(t *testing.T) {
	p := netpair.New(t)
	typ := New(leasedGuard())
	if description, err := typ.FindStray(t.Context(), instance("a", "10.9.0.50/24")); description != "" || err != nil {
		t.Errorf("an absent address: %q, %v", description, err)
	}
	for _, address := range []string{"10.9.0.50/24", "10.9.0.50/32", "fd09::50/64", "fd09::50/128"} {
		addByHand(t, p.Link, address, 0)
		wantStray(t, typ, address, true)
	}
}

func TestOtherAddressesAreNoStrays(t *testing.T) {
	p := netpair.New(t)
	typ := New(leasedGuard())
	other := instance("other", "10.9.0.50/24")
	must(t, typ.Online(t.Context(), other))
	defer func() { must(t, typ.Terminate(t.Context(), other)) }()
	wantStray(t, typ, "10.9.0.50/24", false)

	addByHand(t, p.Link, "10.9.0.51/24", 600) // as from DHCP
	wantStray(t, typ, "10.9.0.51/24", false)

	loopback, err := netlink.LinkByName("lo")
	must(t, err)
	addByHand(t, loopback, "10.9.0.52/32", 0) // as behind a load balancer
	wantStray(t, typ, "10.9.0.52/32", false)
	must(t, remove(netip.MustParseAddr("10.9.0.52")))

	for _, own := range []string{"10.9.0.1/24", "fd09::1/64"} {
		wantStray(t, typ, own, false)
	}
}
