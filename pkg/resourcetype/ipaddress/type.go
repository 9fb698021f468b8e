package ipaddress

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/internal/tickle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/addresslease"
)

// Name is the type's name in Resource.spec.type.
const Name = string(v1alpha1.TypeIPAddress)

// serveWait is how long a new address may wait for its first lease, and for the kernel.
const serveWait = 2 * time.Second

// Type is the resource type IPAddress.
type Type struct {
	guard addressguard.Guard
	// mover is the same guard, or nil if it cannot prepare moves.
	mover  movingGuard
	timing Timing
	hub    hub
	recent recent
	ears   ears
	closed tickle.Closed

	onRepair    func(what string)
	onConflicts func([]ConflictError)
	// misaligned asks for a call of realign.
	misaligned chan struct{}
	// tickler is nil in processes that only stop addresses.
	tickler *tickle.Tickler

	mu sync.Mutex
	// announcers stop the repeated announcements, by the resource's UID.
	announcers map[string]context.CancelFunc
	// held are the online addresses, by the resource's UID.
	held map[string]*held
	// stays has the last stay of each address on this host.
	stays map[netip.Addr]stay
}

// New returns the type with a guard for its addresses.
func New(guard addressguard.Guard) *Type {
	t := &Type{
		guard: guard, timing: DefaultTiming(), announcers: map[string]context.CancelFunc{}, held: map[string]*held{}, onRepair: func(string) {},
		stays: map[netip.Addr]stay{}, onConflicts: func([]ConflictError) {}, misaligned: make(chan struct{}, 1),
	}
	t.mover, _ = guard.(movingGuard)
	t.recent.virtual = t.guarded
	t.hub.onSubscribe = t.maintain
	return t
}

var (
	_ resourcetype.Type      = (*Type)(nil)
	_ resourcetype.Guarded   = (*Type)(nil)
	_ resourcetype.AllSeeing = (*Type)(nil)
	_ resourcetype.Checker   = (*Type)(nil)

	_ resourcetype.Networked = (*Type)(nil)
)

// record is what the run state keeps of an instance, saved before the address is added: an address without a record is not ours.
type record struct {
	Address   netip.Prefix `json:"address"`
	Interface string       `json:"interface"`
	// Table is that of its source routes; 0 when it has none.
	Table int `json:"table,omitempty"`
	// OutgoingTo is the network for which it is the source address, if any.
	OutgoingTo netip.Prefix `json:"outgoingTo,omitzero"`
}

func params(spec json.RawMessage) (network string, address netip.Prefix, err error) {
	var s v1alpha1.ResourceSpec
	if err := json.Unmarshal(spec, &s); err != nil {
		return "", netip.Prefix{}, fmt.Errorf("reading the spec: %w", err)
	}
	if s.IPAddress == nil {
		return "", netip.Prefix{}, errors.New("the spec has no ipAddress")
	}
	address, err = netip.ParsePrefix(s.IPAddress.Address)
	if err != nil {
		return "", netip.Prefix{}, fmt.Errorf("ipAddress.address: %w", err)
	}
	if ip := address.Addr(); ip.Is4In6() || ip.IsUnspecified() || ip.IsMulticast() || ip.IsLoopback() {
		return "", netip.Prefix{}, fmt.Errorf("ipAddress.address %s is not a unicast address", address)
	}
	return s.IPAddress.Network, address, nil
}

// interfaceName returns ipAddress.interface. params reports a spec that cannot be read.
func interfaceName(spec json.RawMessage) string {
	var s v1alpha1.ResourceSpec
	if json.Unmarshal(spec, &s) != nil || s.IPAddress == nil {
		return ""
	}
	return s.IPAddress.Interface
}

// Guarded implements resourcetype.Guarded.
func (t *Type) Guarded() {}

// ClientNetwork implements resourcetype.Networked.
func (t *Type) ClientNetwork(spec json.RawMessage) string {
	var s v1alpha1.ResourceSpec
	if json.Unmarshal(spec, &s) != nil || s.IPAddress == nil || s.IPAddress.WhenIsolated == v1alpha1.IsolationIgnore {
		return ""
	}
	return s.IPAddress.Network
}

// Online adds the address, under guard, if no other machine has it.
func (t *Type) Online(ctx context.Context, inst *resourcetype.Instance) error {
	if h := t.heldBy(inst); h != nil && h.early.Swap(false) {
		return nil
	}
	network, want, err := params(inst.Spec)
	if err != nil {
		return fmt.Errorf("%s: %w", inst.Resource, err)
	}
	if err := t.Terminate(ctx, inst); err != nil {
		return err
	}
	ip := want.Addr()
	at, err := t.recent.choose(network, interfaceName(inst.Spec), inst.Networks[network].CIDRs, want)
	if err != nil {
		return err
	}
	if err := carrier(network, at.link); err != nil {
		return err
	}
	more, err := extrasOf(inst, at, want)
	if err != nil {
		return err
	}
	r := record{Address: want, Interface: at.link.Attrs().Name, Table: more.table, OutgoingTo: more.outgoingTo}
	if err := inst.Save(r); err != nil {
		return err
	}
	if err := inst.MayStart(); err != nil {
		return fmt.Errorf("adding %s: %w", ip, err)
	}
	h := &held{record: r, subnet: at.subnet, gateway: more.gateway}
	if err = more.prepare(at, want); err == nil {
		err = t.bringUp(ctx, inst, at, h)
	}
	if err == nil {
		err = routeOutgoing(&r)
	}
	if err != nil {
		return errors.Join(err, t.Terminate(context.WithoutCancel(ctx), inst))
	}
	t.hold(inst, h)
	return nil
}

// prepareAnnouncer checks that no other machine has the address. It returns nil for an interface without a link layer.
func (t *Type) prepareAnnouncer(ctx context.Context, inst *resourcetype.Instance, ifi *net.Interface, ip netip.Addr) (*Announcer, error) {
	if !hasWire(ifi) {
		return nil, nil
	}
	v, err := ownVoice()
	if err != nil {
		return nil, err
	}
	// An address that the cluster served a moment ago was checked when it first came online, and its clients are waiting.
	if takenOver := inst.TakenOver && t.mayHaveMoved(inst, ip); !takenOver {
		if err := t.ears.check(ctx, ifi, ip, t.timing); err != nil {
			return nil, unmetIfConflict(err)
		}
	}
	return &Announcer{voice: v, ifi: ifi, ip: ip, mac: ifi.HardwareAddr, timing: t.timing}, nil
}

func (t *Type) bringUp(ctx context.Context, inst *resourcetype.Instance, at place, h *held) error {
	want := h.record.Address
	ip := want.Addr()
	scan := t.closed.Scan()
	a, err := t.prepareAnnouncer(ctx, inst, interfaceOf(at.link), ip)
	if err != nil {
		return err
	}
	leftovers := scan.Of(ip, t.mayHaveMoved(inst, ip))
	if t.tickler != nil {
		t.tickler.Expect(ip)
	}
	if err := t.guard.Add(ip); err != nil {
		return err
	}
	if err := inst.MayStart(); err != nil {
		return err
	}
	if err := add(at, want); err != nil {
		return err
	}
	t.recent.note(ip)
	if err := t.waitUntilServed(ctx, ip); err != nil {
		return err
	}
	h.awaitLeftovers = leftovers.Destroy()
	if a == nil {
		return nil
	}
	if err := t.mayAnnounce(inst, ip); err != nil {
		return err
	}
	if err := a.Announce(); err != nil {
		return err
	}
	t.repeat(inst, a)
	return nil
}

// interfaceOf describes a link without asking the kernel once more.
func interfaceOf(link netlink.Link) *net.Interface {
	a := link.Attrs()
	return &net.Interface{Index: a.Index, MTU: a.MTU, Name: a.Name, HardwareAddr: a.HardwareAddr, Flags: a.Flags}
}

// waitUntilServed waits until the guard lets the address pass, and until the kernel serves it: IPv4 at once, IPv6 a moment after it was
// added.
func (t *Type) waitUntilServed(ctx context.Context, ip netip.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, serveWait)
	defer cancel()
	for {
		waiting, local := t.guard.State(ip) == addressguard.Waiting, ip.Is4() || IsLocal(ip)
		if !waiting && local {
			return nil
		}
		if tick.Sleep(ctx, time.Millisecond) != nil {
			if waiting {
				return fmt.Errorf("address %s has no lease: %w", ip, ctx.Err())
			}
			return fmt.Errorf("address %s was added, but the kernel has not activated it: %w", ip, ctx.Err())
		}
	}
}

// mayAnnounce is asked right before each announcement: one that is sent late, by a host that was frozen, would take the address from
// its new owner.
func (t *Type) mayAnnounce(inst *resourcetype.Instance, ip netip.Addr) error {
	if s := t.guard.State(ip); s != addressguard.Leased {
		return fmt.Errorf("address %s has no lease (%s)", ip, s)
	}
	return inst.MayStart()
}

// repeat announces the address a few times more.
func (t *Type) repeat(inst *resourcetype.Instance, a *Announcer) {
	ctx, cancel := context.WithCancel(context.Background())
	t.mu.Lock()
	t.announcers[inst.Resource.UID] = cancel
	t.mu.Unlock()
	go func() {
		defer cancel()
		a.repeat(ctx, func() error { return t.mayAnnounce(inst, a.ip) }, func(err error) bool {
			inst.Log.Info("Failed to repeat the announcement of an address", "address", a.ip.String(), "reason", err.Error())
			return true
		})
	}()
}

func (t *Type) stopAnnouncing(inst *resourcetype.Instance) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if cancel := t.announcers[inst.Resource.UID]; cancel != nil {
		cancel()
		delete(t.announcers, inst.Resource.UID)
	}
}

// Terminate removes the address that the record names, wherever it is on this host, then its guard.
func (t *Type) Terminate(_ context.Context, inst *resourcetype.Instance) error {
	return t.takeDown(inst, t.guard.Remove)
}

func (t *Type) takeDown(inst *resourcetype.Instance, unguard func(netip.Addr) error) error {
	t.release(inst)
	t.stopAnnouncing(inst)
	var r record
	found, err := inst.LoadData(&r)
	if err != nil || !found || !r.Address.IsValid() {
		return err
	}
	// The address must go even if its rules cannot.
	if err := errors.Join(unrouteOutgoing(&r), remove(r.Address.Addr())); err != nil {
		return err
	}
	t.recent.forget()
	t.closed.Forget()
	if err := tidy(inst, &r); err != nil {
		return err
	}
	return unguard(r.Address.Addr())
}

// LooksAlive says that the address is on an interface with a carrier and that the guard lets it pass.
func (t *Type) LooksAlive(ctx context.Context, inst *resourcetype.Instance) error {
	ip, _, err := t.keep(ctx, inst)
	if err == nil {
		err = addresslease.Check(ctx, inst, t.guard, ip)
	}
	if err != nil {
		t.recent.forget() // IsAlive is asked next (A05)
	}
	return err
}

// linkOf returns an address's record, and its interface if that has a carrier.
func linkOf(inst *resourcetype.Instance) (*record, netlink.Link, error) {
	var r record
	if found, err := inst.LoadData(&r); err != nil || !found {
		return nil, nil, errors.Join(err, errors.New("the address was not added"))
	}
	network, _, err := params(inst.Spec)
	if err != nil {
		return nil, nil, err
	}
	link, err := kernel().LinkByName(r.Interface)
	if err != nil {
		return nil, nil, &resourcetype.NetworkLostError{Network: network, Message: fmt.Sprintf("inspecting interface %s: %v", r.Interface, err)}
	}
	return &r, link, carrier(network, link)
}

// unmetIfConflict marks a duplicate address as a missing precondition.
func unmetIfConflict(err error) error {
	if errors.As(err, new(*ConflictError)) {
		return resourcetype.Unmet(model.PreconditionAddressInUse, err)
	}
	return err
}

// leased says that the guard lets the address pass, or will with the next renewal.
func (t *Type) leased(ip netip.Addr) bool {
	s := t.guard.State(ip)
	return s == addressguard.Leased || s == addressguard.Waiting
}

// IsAlive looks at its routes, too; there is nobody to ask about an address.
func (t *Type) IsAlive(ctx context.Context, inst *resourcetype.Instance) error {
	var r record
	if _, err := inst.LoadData(&r); err != nil {
		return err
	}
	if inst.Apart != nil {
		return t.checkApart(ctx, inst, &r)
	}
	if ip := r.Address.Addr(); r.Table == 0 && t.recent.has(ip, r.Interface) && t.leased(ip) {
		return nil
	}
	return t.LooksAlive(ctx, inst)
}

// Adopt takes the address over as it is; its guard has been adopted with all others.
func (t *Type) Adopt(ctx context.Context, inst *resourcetype.Instance) error {
	if err := t.resume(inst); err != nil {
		return err
	}
	return t.LooksAlive(ctx, inst)
}

// Check implements resourcetype.Checker.
func (t *Type) Check(_ context.Context, spec json.RawMessage) []resourcetype.Problem {
	if spec == nil {
		return nil
	}
	if _, _, err := params(spec); err != nil {
		return []resourcetype.Problem{{Reason: resourcetype.ReasonInvalidSpec, Message: err.Error()}}
	}
	if name := interfaceName(spec); name != "" {
		if _, err := kernel().LinkByName(name); errors.As(err, new(netlink.LinkNotFoundError)) {
			return []resourcetype.Problem{{Reason: problem.MissingInterface, Message: noInterface(name, err)}}
		}
	}
	return nil
}
