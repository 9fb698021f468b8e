package networkloadbalancer

import (
	"encoding/json"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

func TestMain(m *testing.M) { netpair.Main(m) }

func TestClusterIPAddedByHandIsAStray(t *testing.T) {
	pair := netpair.New(t)
	address, err := netlink.ParseAddr("10.9.0.50/24")
	if err != nil {
		t.Fatal(err)
	}
	if err := netlink.AddrAdd(pair.Link, address); err != nil {
		t.Fatal(err)
	}
	typ := New(addressguard.NewFake(addressguard.BootTime), nil, nil)
	inst := &resourcetype.Instance{Spec: json.RawMessage(`{"networkLoadBalancer":{"network":"lan","clusterIP":"10.9.0.50/24"}}`)}
	if found, err := typ.FindStray(t.Context(), inst); found == "" || err != nil {
		t.Errorf("FindStray() = %q, %v", found, err)
	}
	if err := typ.StopStray(t.Context(), inst); err != nil || ipaddress.IsLocal(netip.MustParseAddr("10.9.0.50")) {
		t.Errorf("StopStray() = %v, or the address is left", err)
	}
}
