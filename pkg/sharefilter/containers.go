package sharefilter

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/balance"
)

// containers hands on what containers of this node answer. Their answers must go back through this host: on the clients' own network they
// would otherwise answer from an address that no client has asked. The kernel translates the packets of
// connections that are here only as long as there are such chains, so they stay when nothing is handed on any more.
func (b *builder) containers(h *balance.Holding) {
	if len(b.cfg.Containers) == 0 {
		return
	}
	toContainers := all(b.toAddress(), goTo("containers"))
	// Before others that translate addresses of this host.
	nat := hook{table: b.table, kind: nftables.ChainTypeNAT, at: nftables.ChainHookPrerouting, priority: *nftables.ChainPriorityNATDest - 10}
	b.base("nat-in", nat, toContainers)
	nat.at = nftables.ChainHookOutput
	b.base("nat-own", nat, toContainers)
	nat.at, nat.priority = nftables.ChainHookPostrouting, *nftables.ChainPriorityNATSource-10
	asHost := all(toOriginal(b.ip), tracked(expr.CtKeySTATUS, statusDNAT), []expr.Any{&expr.Masq{}})
	b.base("nat-out", nat, append(b.keepClientAddress(), asHost)...)

	if h == nil || !slices.ContainsFunc(h.Containers, func(c string) bool { return c != "" }) {
		b.chain("containers", verdict(expr.VerdictAccept))
		return
	}
	rules := []rule{all(protocol(expr.CmpOpNeq, unix.IPPROTO_TCP), protocol(expr.CmpOpNeq, unix.IPPROTO_UDP), goTo("to-rest"))}
	for i := range h.Rules {
		rules = append(rules, all(ports(&h.Rules[i].Rule), goTo("to-"+ruleName(i))))
		b.handOn("to-"+ruleName(i), h, &h.Rules[i])
	}
	b.chain("containers", append(rules, goTo("to-rest"))...)
	b.handOn("to-rest", h, rest(h))
}

// keepClientAddress exempts the containers that Config.KeepClientAddress describes from masquerading. Their replies
// still need it if the client is the container itself, or has the shared address.
func (b *builder) keepClientAddress() (rules []rule) {
	if !b.cfg.KeepClientAddress {
		return nil
	}
	notFrom := func(ip []byte) []expr.Any {
		return all(load(expr.PayloadBaseNetworkHeader, b.source, uint32(len(ip))), compare(expr.CmpOpNeq, ip...))
	}
	for _, address := range slices.SortedFunc(maps.Values(b.cfg.Containers), netip.Addr.Compare) {
		if ip := address.AsSlice(); b.cfg.Address.Contains(address) {
			to := field(expr.PayloadBaseNetworkHeader, b.target, ip...)
			rules = append(rules, all(to, notFrom(ip), notFrom(b.ip), verdict(expr.VerdictAccept)))
		}
	}
	return rules
}

// handOn is the chain that sends the packets of a rule to their containers; what is the host's own it leaves as it is.
func (b *builder) handOn(name string, h *balance.Holding, r *balance.HeldRule) {
	if len(r.Targets) == 0 {
		b.chain(name, verdict(expr.VerdictAccept))
		return
	}
	address := make([][]byte, len(r.Targets))
	for bucket := range r.Targets {
		if c := h.Containers[targetOf(h, r, bucket)]; c != "" {
			address[bucket] = b.cfg.Containers[c].AsSlice()
		}
	}
	s := b.newSet(name, address)
	s.IsMap, s.DataType = true, nftables.TypeIPAddr
	if len(b.ip) > 4 {
		s.DataType = nftables.TypeIP6Addr
	}
	b.chain(name,
		all(b.bucket(r.Rule.Affinity, len(r.Targets)), []expr.Any{
			&expr.Lookup{SourceRegister: register, DestRegister: register, IsDestRegSet: true, SetName: s.Name, SetID: s.ID},
			&expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(b.table.Family), RegAddrMin: register},
		}),
		verdict(expr.VerdictAccept))
}

// targetOf is the index of the target that answers a bucket. What other nodes answer comes here only from clients on this host, and any target
// will do for them.
func targetOf(h *balance.Holding, r *balance.HeldRule, bucket int) int {
	if t := r.Targets[bucket]; t != balance.Nobody {
		return int(t)
	}
	return bucket % len(h.Containers)
}
