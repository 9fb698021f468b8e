package fileshare

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// reasonPortInUse says that a server of the host listens on a protocol's port.
const reasonPortInUse = "PortInUse"

// Check implements resourcetype.Checker. The Object of each problem begins with the protocol, which tells `validate` whom it concerns.
func (t *Type) Check(ctx context.Context, raw json.RawMessage) []resourcetype.Problem {
	if raw == nil {
		return nil // it depends on the protocol
	}
	spec, b, err := t.params(raw)
	if err != nil {
		return []resourcetype.Problem{{Reason: resourcetype.ReasonInvalidSpec, Message: err.Error()}}
	}
	problems := b.Check(ctx, spec)
	if conflict := portConflict(b.Traits(), nil); conflict != nil {
		problems = append(problems, *conflict)
	}
	for i := range problems {
		problems[i].Object = string(spec.Protocol) + "/" + problems[i].Object
	}
	return problems
}

// portConflict finds a listener on the protocol's port that is bound to all addresses, or to one of the given ones.
func portConflict(traits backend.Traits, addresses []netip.Addr) *resourcetype.Problem {
	for _, listener := range listeners(traits.Port) {
		if listener.IsUnspecified() || slices.Contains(addresses, listener) {
			return &resourcetype.Problem{
				Reason: reasonPortInUse, Object: fmt.Sprint(traits.Port),
				Message: fmt.Sprintf("another server on this host listens on %s: stop it (systemctl disable --now %s), or bind it to the host's own addresses",
					netip.AddrPortFrom(listener, traits.Port), traits.HostService),
			}
		}
	}
	return nil
}
