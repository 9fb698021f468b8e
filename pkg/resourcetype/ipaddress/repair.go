package ipaddress

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// subnetTimeout is how long a restored address waits for the host's own address, which provides the route to its subnet. A network manager
// that restarts removes both, and adds the host's again.
const subnetTimeout = 5 * time.Second

// addTimeout bounds one repair, which Terminate may have to wait for.
const addTimeout = 500 * time.Millisecond

// held is what is needed to restore an online address.
type held struct {
	// mu orders repairs before Terminate, so that none restores a released address.
	mu       sync.Mutex
	released bool
	record   record
	// subnet is place.subnet of when the address was added.
	subnet  netip.Prefix
	gateway netip.Addr
	// restored is when the address was restored; zero once the host's own address has been seen since.
	restored time.Time
	// awaitLeftovers waits until the closed sockets of an earlier stay are destroyed; nil for an adopted address.
	awaitLeftovers func()
	// early is true from StartEarly until the Online that follows it.
	early atomic.Bool
}

// OnRepair sets the function that is told of each restored address or route. Call it before any other method.
func (t *Type) OnRepair(f func(what string)) { t.onRepair = f }

// Resident implements resourcetype.Resident: only the agent knows the lease and can write the guard's pinned tables.
func (t *Type) Resident() {}

func (t *Type) hold(inst *resourcetype.Instance, h *held) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.held[inst.Resource.UID] = h
	t.stays[h.record.Address.Addr()] = stayOf(inst)
}

func (t *Type) heldBy(inst *resourcetype.Instance) *held {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.held[inst.Resource.UID]
}

func (t *Type) release(inst *resourcetype.Instance) {
	t.mu.Lock()
	h := t.held[inst.Resource.UID]
	delete(t.held, inst.Resource.UID)
	t.mu.Unlock()
	if h != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.released = true
		if t.tickler != nil {
			t.tickler.Release(h.record.Address.Addr())
		}
	}
}

// resume holds an address that an earlier agent added, and guards it again if the firewall was reloaded while no agent ran.
func (t *Type) resume(inst *resourcetype.Instance) error {
	h := &held{}
	if found, err := inst.LoadData(&h.record); err != nil || !found || !h.record.Address.IsValid() {
		return err
	}
	ip := h.record.Address.Addr()
	l, err := t.recent.within(placesFor)
	if err != nil {
		return err
	}
	if link, err := kernel().LinkByName(h.record.Interface); err == nil {
		h.subnet = l.placeOn(link, h.record.Address).subnet
	}
	if h.record.Table != 0 {
		routes, _ := sourceRoutes(&h.record) // without them, restore finds the gateway as Online does
		for _, route := range routes {
			if gateway, ok := netip.AddrFromSlice(route.Gw); ok {
				h.gateway = gateway.Unmap()
			}
		}
	}
	if t.guard.State(ip) == addressguard.Unmanaged {
		if len(l.on[ip]) == 0 {
			return nil // neither guard nor address: it was stopped
		}
		if err := t.guard.Add(ip); err != nil {
			return err
		}
		t.recent.forget()
		t.onRepair("the address guard of " + ip.String())
	}
	t.hold(inst, h)
	t.realignSoon()
	return nil
}

// keep checks an address and its source routes, restores them while the lease lasts, and returns the index of their interface.
func (t *Type) keep(ctx context.Context, inst *resourcetype.Instance) (netip.Addr, int, error) {
	r, link, err := linkOf(inst)
	if err != nil {
		return netip.Addr{}, 0, err
	}
	ip, index := r.Address.Addr(), link.Attrs().Index
	h := t.heldBy(inst)
	if h == nil {
		return ip, index, intact(r)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	damage := intact(r)
	if damage == nil {
		return ip, index, t.checkSubnet(inst, h, index)
	}
	time.Sleep(netrepair.Settle)
	// If the process stalls after this check, the guard blocks the address that it then adds.
	if h.released || !t.leased(ip) {
		return ip, index, damage
	}
	if err := t.restore(ctx, inst, h, link); err != nil {
		_, _, lost := linkOf(inst)
		return ip, index, errors.Join(lost, fmt.Errorf("%w, and restoring it failed: %w", damage, err))
	}
	return ip, index, nil
}

func intact(r *record) error {
	if ip := r.Address.Addr(); !IsLocal(ip) {
		return fmt.Errorf("address %s is no longer on %s", ip, r.Interface)
	}
	if r.Table == 0 {
		return nil
	}
	return errors.Join(sourceRouted(r), outgoingRouted(r))
}

func (t *Type) restore(ctx context.Context, inst *resourcetype.Instance, h *held, link netlink.Link) error {
	at, want := place{link: link, subnet: h.subnet}, h.record.Address
	what := fmt.Sprintf("address %s of %s on %s", want.Addr(), inst.Resource, h.record.Interface)
	if IsLocal(want.Addr()) {
		what = "the source routes of " + what
	} else {
		if err := t.addAgain(ctx, inst, at, want); err != nil {
			return err
		}
		h.restored = time.Now()
	}
	if h.record.Table != 0 && !h.gateway.IsValid() {
		found, err := extrasOf(inst, at, want)
		if err != nil {
			return err
		}
		h.gateway = found.gateway
	}
	if err := (&extras{table: h.record.Table, gateway: h.gateway}).prepare(at, want); err != nil {
		return err
	}
	if err := routeOutgoing(&h.record); err != nil {
		return err
	}
	t.onRepair(what)
	return nil
}

// addAgain adds an address until the kernel serves it; a network manager may remove it several times in a row.
func (t *Type) addAgain(ctx context.Context, inst *resourcetype.Instance, at place, want netip.Prefix) error {
	ip := want.Addr()
	if ip.Is4() && at.subnet.IsValid() {
		// The host's own address may be away too, and must be the primary one when it returns.
		want = netip.PrefixFrom(ip, ip.BitLen())
		defer t.realignSoon()
	}
	for deadline := time.Now().Add(addTimeout); !IsLocal(ip); time.Sleep(time.Millisecond) {
		if !t.leased(ip) || ctx.Err() != nil || time.Now().After(deadline) {
			return errors.New("the kernel has not activated the address")
		}
		if err := add(at, want); err != nil {
			return err
		}
	}
	ifi := interfaceOf(at.link)
	if v, err := ownVoice(); err == nil && hasWire(ifi) && t.mayAnnounce(inst, ip) == nil {
		// This only spares neighbours that asked in the meantime their next retry.
		_ = (&Announcer{voice: v, ifi: ifi, ip: ip, mac: ifi.HardwareAddr, timing: t.timing}).Announce()
	}
	return nil
}

// subnetCheckDue reports whether checkSubnet has something to decide.
func (h *held) subnetCheckDue() bool {
	return h.subnet.IsValid() && !h.restored.IsZero() && time.Since(h.restored) >= subnetTimeout
}

// due is subnetCheckDue for a caller that must not wait for a repair.
func (h *held) due() bool {
	if h == nil || !h.mu.TryLock() {
		return false
	}
	defer h.mu.Unlock()
	return h.subnetCheckDue()
}

// checkSubnet fails a restored address if the host's own has not returned: without a route it cannot answer.
func (t *Type) checkSubnet(inst *resourcetype.Instance, h *held, index int) error {
	if !h.subnetCheckDue() {
		return nil
	}
	l, err := t.recent.within(placesFor)
	if err != nil {
		return err
	}
	network, want, err := params(inst.Spec)
	if err != nil {
		return err
	}
	if want.IsSingleIP() || slices.ContainsFunc(l.nets, func(n located) bool { return n.link == index && n.prefix.Contains(want.Addr()) }) {
		h.restored = time.Time{}
		return nil
	}
	return &resourcetype.NetworkLostError{Network: network, Message: fmt.Sprintf(
		"interface %s has lost the host's own address on network %s: restore the host's network configuration", h.record.Interface, network)}
}
