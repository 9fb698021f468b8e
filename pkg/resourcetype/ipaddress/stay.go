package ipaddress

import (
	"net/netip"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// stay identifies a period in which no other host can have an address: every move of a group raises its epoch.
type stay struct {
	group string
	epoch model.Epoch
}

func stayOf(inst *resourcetype.Instance) stay { return stay{group: inst.Group.UID, epoch: inst.Epoch} }

// mayHaveMoved is false if the address only restarts on this host, so that its clients can still receive what was sent before.
func (t *Type) mayHaveMoved(inst *resourcetype.Instance, ip netip.Addr) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	last, known := t.stays[ip]
	return !known || last != stayOf(inst)
}
