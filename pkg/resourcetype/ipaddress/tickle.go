package ipaddress

import (
	"context"
	"encoding/json"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/internal/tickle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

var _ resourcetype.Maintainer = (*Type)(nil)

// UseTickler sets what sends the tickle ACKs of addresses that ask for them. Call it before any other method.
func (t *Type) UseTickler(tickler *tickle.Tickler) { t.tickler = tickler }

// Maintain implements resourcetype.Maintainer: it applies tickleACKs. The monitor calls it once the address is online or
// adopted, so tickling can neither delay nor fail the start.
func (t *Type) Maintain(_ context.Context, inst *resourcetype.Instance) error {
	h := t.heldBy(inst)
	if h == nil || t.tickler == nil {
		return nil
	}
	var spec v1alpha1.ResourceSpec
	wanted := json.Unmarshal(inst.Spec, &spec) == nil && spec.IPAddress != nil && spec.IPAddress.TickleACKs
	if wanted && h.awaitLeftovers != nil {
		h.awaitLeftovers() // such a socket would swallow the client's answer to a tickle
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	switch ip := h.record.Address.Addr(); {
	case h.released:
	case wanted:
		t.tickler.Hold(ip, func() bool { return t.guard.State(ip) == addressguard.Leased })
	default:
		t.tickler.Release(ip)
	}
	return nil
}
