package addressguard

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// PortGuard puts bridge ports, such as the tap devices of a virtual machine, under the lease of a Guard. A port is
// known by its name, so it can be guarded before it exists.
type PortGuard interface {
	// GuardPort is Guard.Add for a port: frames from it and to it pass only during the lease. It undoes BlockPort.
	GuardPort(name string) error
	// BlockPort drops the port's frames whatever the lease does, until GuardPort or ReleasePort.
	BlockPort(name string) error
	// ReleasePort takes the guard away, after the port has gone. An unknown port is no error.
	ReleasePort(name string) error
	// PortState is Guard.State for a port. A blocked port is Silent.
	PortState(name string) State
}

var (
	_ PortGuard = (*Kernel)(nil)
	_ PortGuard = (*Fake)(nil)
)

// Ports have a Kernel of their own, with a table in the bridge family, which exists only while there are ports. That
// Kernel treats them as addresses: an interface name is as long as an IPv6 address, and the zone selects the set.
const leasedZone, blockedZone, guestZone = "port", "blocked", "guest"

const (
	guestPrefix = "qvm"
	macLength   = 6
)

// PortName is the name for the tap device of a guest's interface. GuardPort also exempts the bridged traffic of such a
// port from connection tracking. With br_netfilter, a guest that returns to a host would meet stale entries for its
// connections, and firewalls such as kube-proxy's drop packets that do not match them.
func PortName(mac net.HardwareAddr) string { return guestPrefix + hex.EncodeToString(mac) }

// port is the keys of one name. guest is the MAC address in a name from PortName, and otherwise invalid.
type port struct{ leased, blocked, guest netip.Addr }

func newKey(value []byte, zone string) netip.Addr {
	var padded [unix.IFNAMSIZ]byte
	copy(padded[:], value)
	return netip.AddrFrom16(padded).WithZone(zone)
}

// keyBytes returns a key as it is in its sets.
func keyBytes(key netip.Addr) []byte {
	if key.Zone() == guestZone {
		return key.AsSlice()[:macLength]
	}
	return key.AsSlice()
}

// key is the inverse of keyBytes.
func (f family) key(element []byte) (netip.Addr, bool) {
	if f.zone != "" {
		return newKey(element, f.zone), true
	}
	return netip.AddrFromSlice(element)
}

func portNamed(name string) (port, error) {
	if name == "" || len(name) >= unix.IFNAMSIZ {
		return port{}, fmt.Errorf("the interface name %q must have 1 to %d bytes", name, unix.IFNAMSIZ-1)
	}
	p := port{leased: newKey([]byte(name), leasedZone), blocked: newKey([]byte(name), blockedZone)}
	digits, isGuest := strings.CutPrefix(name, guestPrefix)
	if mac, err := hex.DecodeString(digits); isGuest && err == nil && len(mac) == macLength {
		p.guest = newKey(mac, guestZone)
	}
	return p, nil
}

// describe returns addresses and ports as they appear in messages.
func describe(keys ...netip.Addr) []string {
	names := make([]string, len(keys))
	for i, key := range keys {
		switch key.Zone() {
		case "":
			names[i] = key.String()
		case guestZone:
			names[i] = net.HardwareAddr(keyBytes(key)).String()
		default:
			names[i] = unix.ByteSliceToString(key.AsSlice())
		}
	}
	return names
}

// portKeys is the PortGuard for any guard of keys.
type portKeys struct {
	add, remove func(netip.Addr) error
	state       func(netip.Addr) State
}

func (g portKeys) guard(name string) error {
	p, err := portNamed(name)
	if err != nil {
		return err
	}
	if p.guest.IsValid() {
		if err := g.add(p.guest); err != nil {
			return err
		}
	}
	if err := g.add(p.leased); err != nil || g.state(p.blocked) == Unmanaged {
		return err
	}
	return g.remove(p.blocked)
}

func (g portKeys) block(name string) error {
	p, err := portNamed(name)
	if err != nil {
		return err
	}
	return g.add(p.blocked)
}

func (g portKeys) release(name string) error {
	p, err := portNamed(name)
	if err != nil {
		return err
	}
	if p.guest.IsValid() {
		err = g.remove(p.guest)
	}
	return errors.Join(err, g.remove(p.leased), g.remove(p.blocked))
}

func (g portKeys) stateOf(name string) State {
	p, _ := portNamed(name) // the keys of an invalid name are unmanaged
	if g.state(p.blocked) != Unmanaged {
		return Silent
	}
	return g.state(p.leased)
}

func (k *Kernel) portKeys() portKeys {
	remove := func(key netip.Addr) error {
		if k.tables != nil && k.ports.State(key) == Unmanaged {
			return nil // the agent's memory is authoritative
		}
		// A kernel without bridge tables would refuse the transaction.
		if unused, err := k.ports.unused(); unused || err != nil {
			return err
		}
		return k.ports.remove(key)
	}
	return portKeys{add: k.ports.enqueue, remove: remove, state: k.ports.State}
}

// GuardPort implements PortGuard.
func (k *Kernel) GuardPort(name string) error { return k.portKeys().guard(name) }

// BlockPort implements PortGuard.
func (k *Kernel) BlockPort(name string) error { return k.portKeys().block(name) }

// ReleasePort implements PortGuard.
func (k *Kernel) ReleasePort(name string) error { return k.portKeys().release(name) }

// PortState implements PortGuard.
func (k *Kernel) PortState(name string) State { return k.portKeys().stateOf(name) }

func (f *Fake) portKeys() portKeys { return portKeys{add: f.Add, remove: f.Remove, state: f.State} }

// GuardPort implements PortGuard.
func (f *Fake) GuardPort(name string) error { return f.portKeys().guard(name) }

// BlockPort implements PortGuard.
func (f *Fake) BlockPort(name string) error { return f.portKeys().block(name) }

// ReleasePort implements PortGuard.
func (f *Fake) ReleasePort(name string) error { return f.portKeys().release(name) }

// PortState implements PortGuard.
func (f *Fake) PortState(name string) State { return f.portKeys().stateOf(name) }

// unused reports whether the Kernel of the ports has none, in its memory or in a table.
func (k *Kernel) unused() (bool, error) {
	k.mu.Lock()
	known := len(k.state)
	k.mu.Unlock()
	if known > 0 {
		return false, nil
	}
	exists, err := k.exists(new(nftables.Conn), k.rules.tables[0])
	return !exists, err
}

// bridgeFirst is NF_BR_PRI_NAT_DST_BRIDGED, the earliest priority that nft has a name for.
var bridgeFirst = nftables.ChainPriorityRef(-300)

func newPortRuleset(tableName string) *ruleset {
	table := &nftables.Table{Name: tableName, Family: nftables.TableFamilyBridge}
	gate := newGate(table, 1)
	names := func(zone string, id uint32) family {
		f := newFamily(table, gate, "_"+zone, nftables.TypeIFName, id)
		f.managed.KeyByteOrder, f.silent.KeyByteOrder = binaryutil.NativeEndian, binaryutil.NativeEndian
		f.zone = zone
		return f
	}
	leased, blocked := names(leasedZone, 2), names(blockedZone, 4)
	guests := newFamily(table, gate, "_"+guestZone, nftables.TypeEtherAddr, 6)
	guests.zone = guestZone
	byZone := map[string]family{leasedZone: leased, blockedZone: blocked, guestZone: guests}
	drops := func(key expr.MetaKey) [][]expr.Any {
		load := []expr.Any{&expr.Meta{Key: key, Register: 1}}
		isBlocked := &expr.Lookup{SourceRegister: 1, SetName: blocked.managed.Name, SetID: blocked.managed.ID}
		always := slices.Concat(load, []expr.Any{isBlocked, &expr.Verdict{Kind: expr.VerdictDrop}})
		return append(leased.drops(nil, load), always)
	}
	return &ruleset{
		tables: []*nftables.Table{table}, gates: []*nftables.Set{gate}, families: []family{leased, blocked, guests},
		of: func(key netip.Addr) []family { return []family{byZone[key.Zone()]} },
		chains: func(c *nftables.Conn) {
			// Prerouting comes before the bridge learns the source address.
			addChain(c, table, "in", nftables.ChainHookPrerouting, bridgeFirst, drops(expr.MetaKeyIIFNAME),
				untracks(guests.managed))
			addChain(c, table, "out", nftables.ChainHookPostrouting, bridgeFirst, drops(expr.MetaKeyOIFNAME))
		},
	}
}

// untracks are the rules that exempt frames to and from the guests. Those that this host itself receives stay tracked,
// so its firewall and address translation work as before.
func untracks(guests *nftables.Set) (rules [][]expr.Any) {
	const destination, source = 0, macLength
	for _, offset := range []uint32{destination, source} {
		rules = append(rules, []expr.Any{
			&expr.Meta{Key: expr.MetaKeyPKTTYPE, Register: 1},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.PACKET_OTHERHOST}},
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseLLHeader, Offset: offset, Len: macLength},
			&expr.Lookup{SourceRegister: 1, SetName: guests.Name, SetID: guests.ID},
			&expr.Notrack{},
		})
	}
	return rules
}
