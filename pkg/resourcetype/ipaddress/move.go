package ipaddress

import (
	"context"
	"encoding/json"
	"net/netip"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// movingGuard is a guard that can do its work outside the outage of a planned move. See addressguard.Kernel.
type movingGuard interface {
	Prepare()
	Stage(ip netip.Addr)
	Staged(ip netip.Addr) bool
	Quieten(ip netip.Addr) error
	Retire(ip netip.Addr) error
}

// Prepare shortens a call of Online that follows within half a second. It changes nothing that the network can see.
func (t *Type) Prepare() {
	t.closed.Scan()
	if t.mover != nil {
		t.mover.Prepare()
	}
	_, _ = t.recent.within(placesFor) // Online reports the errors
	_, _ = ownVoice()
}

// Stage puts the address of a spec under guard before its Online.
//
// It does not add the address to an interface. The host's own clients would lose the present owner, and a reload of the
// firewall would let both hosts answer.
func (t *Type) Stage(spec json.RawMessage) {
	if _, address, err := params(spec); err == nil && t.mover != nil && !IsLocal(address.Addr()) {
		t.mover.Stage(address.Addr())
	}
}

// StartEarly does the work of Online for a staged address that another host has just released. It does nothing if that
// would involve a wait. After a failure, Online tries again and reports the error.
func (t *Type) StartEarly(inst *resourcetype.Instance) {
	var spec v1alpha1.ResourceSpec
	if t.mover == nil || json.Unmarshal(inst.Spec, &spec) != nil || spec.IPAddress == nil {
		return
	}
	address, err := netip.ParsePrefix(spec.IPAddress.Address)
	if err != nil {
		return
	}
	ip := address.Addr()

	// The kernel activates an IPv6 address with a delay, and its tables of routes and connections can be large.
	quick := ip.Is4() && spec.IPAddress.SourceRoutes == nil && spec.IPAddress.ConnectionTracking != v1alpha1.ConnectionTrackingClear
	needsNoProbe := inst.TakenOver && t.mayHaveMoved(inst, ip)
	if !quick || !needsNoProbe || len(inst.Data) > 0 || !t.mover.Staged(ip) {
		return
	}

	err = t.Online(context.Background(), inst)
	if h := t.heldBy(inst); h != nil && err == nil {
		h.early.Store(true)
	}
}

// Quieten keeps an online address from refusing connections for addressguard.QuietFor.
func (t *Type) Quieten(inst *resourcetype.Instance) error {
	var r record
	if found, err := inst.LoadData(&r); err != nil || !found || t.mover == nil {
		return err
	}
	return t.mover.Quieten(r.Address.Addr())
}

// Offline removes the address, then its guard.
func (t *Type) Offline(ctx context.Context, inst *resourcetype.Instance) error {
	if t.mover != nil {
		return t.takeDown(inst, t.mover.Retire)
	}
	return t.Terminate(ctx, inst)
}
