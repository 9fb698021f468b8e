package sharefilter

import (
	"net"
	"reflect"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"

	"github.com/quorate/quorate/pkg/balance"
)

// layout is all that a balancer has in nftables. It is computed anew for whatever is to be set, and compared with what is there.
type layout struct {
	state
	tables []*nftables.Table
	chains []chain
	sets   []set
	// busy are the sets that the kernel fills, by the names of their rules.
	busy map[string]*nftables.Set
}

type chain struct {
	*nftables.Chain
	rules []rule
}

// set is one whose keys are buckets.
type set struct {
	*nftables.Set
	// values has, by bucket, nil for one that is not in the set; with a map its value.
	values [][]byte
}

// member is the value of what is in a set.
var member = []byte{}

// builder puts together a layout.
type builder struct {
	layout
	cfg   *Config
	mac   net.HardwareAddr
	ip    []byte
	table *nftables.Table
	// source and target are the places of the addresses in the IP header.
	source, target uint32
}

// state is what a layout is made of beside the configuration.
type state struct {
	// held is nil when nothing is answered.
	held *balance.Holding
	// bridge says that the interface is one.
	bridge bool
	// unlabelled says that the kernel has no connection labels.
	unlabelled bool
}

func newLayout(cfg *Config, s state) *layout {
	ip := cfg.Address.Addr()
	b := &builder{layout: layout{state: s}, cfg: cfg, mac: cfg.MAC(), ip: ip.AsSlice()}
	b.source, b.target = 12, 16
	if ip.Is6() {
		b.source, b.target = 8, 24
	}
	b.table = b.addTable(cfg.family())
	b.frames(s.bridge)
	if ip.Is4() {
		b.arp(s.held != nil)
	} else {
		b.neighbours(s.held != nil)
	}
	// After connection tracking, before address translation.
	arriving := hook{table: b.table, at: nftables.ChainHookPrerouting, priority: *nftables.ChainPriorityMangle}
	b.base("in", arriving, append(b.labelClosing(), all(b.toAddress(), goTo("address")))...)
	b.containers(s.held)
	if s.held == nil {
		b.chain("address", verdict(expr.VerdictDrop))
		return &b.layout
	}
	b.answers(s.held)
	return &b.layout
}

// family is that of the table whose rules see the address's packets.
func (c *Config) family() nftables.TableFamily {
	if c.Address.Addr().Is4() {
		return nftables.TableFamilyIPv4
	}
	return nftables.TableFamilyIPv6
}

func (b *builder) addTable(family nftables.TableFamily) *nftables.Table {
	t := &nftables.Table{Name: b.cfg.table(), Family: family}
	b.tables = append(b.tables, t)
	return t
}

// hook is where the kernel enters a chain by itself.
type hook struct {
	table    *nftables.Table
	kind     nftables.ChainType
	at       *nftables.ChainHook
	priority nftables.ChainPriority
	device   string
}

func (b *builder) base(name string, h hook, rules ...rule) {
	if h.kind == "" {
		h.kind = nftables.ChainTypeFilter
	}
	c := &nftables.Chain{Name: name, Table: h.table, Type: h.kind, Hooknum: h.at, Priority: &h.priority, Device: h.device}
	b.chains = append(b.chains, chain{Chain: c, rules: rules})
}

func (b *builder) chain(name string, rules ...rule) { b.chainOf(b.table, name, rules...) }

func (b *builder) chainOf(t *nftables.Table, name string, rules ...rule) {
	b.chains = append(b.chains, chain{Chain: &nftables.Chain{Name: name, Table: t}, rules: rules})
}

// newSet adds a set with a value for each bucket; nil for those that are not in it.
func (b *builder) newSet(name string, values [][]byte) *nftables.Set {
	s := b.emptySet(name)
	s.Size = balance.Buckets // lets the kernel choose its fastest kind
	b.sets = append(b.sets, set{Set: s, values: values})
	return s
}

func (b *builder) emptySet(name string) *nftables.Set {
	id := uint32(len(b.sets) + len(b.busy) + 1)
	return &nftables.Set{Table: b.table, Name: name, ID: id, KeyType: nftables.TypeInteger, KeyByteOrder: binaryutil.NativeEndian}
}

// toAddress matches IP packets to the address.
func (b *builder) toAddress() []expr.Any {
	return field(expr.PayloadBaseNetworkHeader, b.target, b.ip...)
}

// bucket leaves in the register which of n buckets the packet's client falls into. balance.BucketOf computes the same.
func (b *builder) bucket(a balance.Affinity, n int) []expr.Any {
	size := uint32(len(b.ip))
	key, length := load(expr.PayloadBaseNetworkHeader, b.source, size), size
	switch {
	case a == balance.AffinityNone:
		second := uint32(secondWord)
		if size > 4 {
			second = secondRegister
		}
		key = append(key, &expr.Payload{DestRegister: second, Base: expr.PayloadBaseTransportHeader, Offset: 0, Len: 2})
		length += 4
	case a == balance.AffinityNetwork && size == 4:
		// With a load of three bytes, nft would restore a saved rule with another hash length.
		key = append(key, &expr.Bitwise{SourceRegister: register, DestRegister: register, Len: 4, Mask: []byte{0xff, 0xff, 0xff, 0}, Xor: make([]byte, 4)})
	case a == balance.AffinityNetwork:
		key, length = load(expr.PayloadBaseNetworkHeader, b.source, 8), 8
	}
	return append(key, &expr.Hash{
		SourceRegister: register, DestRegister: register, Length: length, Modulus: uint32(n),
		Seed: balance.Seed(b.cfg.ID), Type: expr.HashTypeJenkins,
	})
}

func in(s *nftables.Set) []expr.Any {
	return []expr.Any{&expr.Lookup{SourceRegister: register, SetName: s.Name, SetID: s.ID}}
}

// sameStructure reports whether two layouts differ at most in what is in their sets.
func (l *layout) sameStructure(o *layout) bool {
	return reflect.DeepEqual(l.chains, o.chains) && reflect.DeepEqual(l.busy, o.busy) &&
		slices.EqualFunc(l.sets, o.sets, func(a, b set) bool { return reflect.DeepEqual(a.Set, b.Set) })
}
