package networkname

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// TestFollowsInPlace: a name that is online gets other addresses and another TTL, keeps them under the next agent, and leaves none of them.
func TestFollowsInPlace(t *testing.T) {
	s := server(t, reverse)
	h := start(t, t.TempDir())
	first := h.instance(s, 4, "")
	first.Addresses = []netip.Addr{v4}
	must(t, h.Online(t.Context(), first))
	pointer := func() string { return strings.Join(s.Values("7."+reverse, dns.TypePTR), " ") }
	eventually(t, "the name of the address", full, pointer)
	edit := func(more string, addresses ...netip.Addr) *resourcetype.Instance {
		inst := h.instance(s, 4, more)
		inst.Data, inst.Addresses = first.Data, addresses
		must(t, h.Maintain(t.Context(), inst))
		return inst
	}
	edit("", v4, v6)
	says(t, s, "192.0.2.7 2001:db8::7")
	edit("", v6)
	says(t, s, "2001:db8::7")
	eventually(t, "the name of the address", "", pointer)

	last := edit(`,"ttl":"5s"`, v6)
	ended, end := context.WithCancel(t.Context())
	end()
	must(t, h.Maintain(ended, first)) // a call that is late takes nothing back
	eventually(t, "the TTL", "5", func() string {
		reply, _, err := (&dns.Client{Net: "tcp"}).Exchange(new(dns.Msg).SetQuestion(full, dns.TypeAAAA), s.Address)
		if err != nil || len(reply.Answer) != 1 {
			return fmt.Sprint(reply, err)
		}
		return fmt.Sprint(reply.Answer[0].Header().Ttl)
	})

	h.close()
	s.Clear(full)
	next := start(t, h.dir)
	must(t, next.Adopt(t.Context(), last))
	says(t, s, "2001:db8::7")
	must(t, next.Offline(t.Context(), last))
	says(t, s, "")
}
