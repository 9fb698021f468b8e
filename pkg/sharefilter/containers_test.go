package sharefilter

import (
	"net/netip"
	"slices"
	"testing"
)

func TestOnlyBridgedContainersEscapeMasquerading(t *testing.T) {
	cfg := Config{ID: "farm", Address: netip.MustParsePrefix("10.0.0.1/24"), Link: "br0", Mode: Unicast}
	cfg.Containers = map[string]netip.Addr{
		"bridged": netip.MustParseAddr("10.0.0.2"), "private": netip.MustParseAddr("172.30.0.2"),
	}
	for keep, exemptions := range map[bool]int{false: 0, true: 1} {
		cfg.KeepClientAddress = keep
		chains := newLayout(&cfg, state{bridge: true}).chains
		out := chains[slices.IndexFunc(chains, func(c chain) bool { return c.Name == "nat-out" })]
		if got := len(out.rules) - 1; got != exemptions {
			t.Errorf("with KeepClientAddress %t, %d rules precede the masquerading, want %d", keep, got, exemptions)
		}
	}
}
