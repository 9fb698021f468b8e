package networkloadbalancer

import (
	"context"
	"encoding/json"
	"net/netip"

	"github.com/quorate/quorate/pkg/resourcetype"
)

var _ resourcetype.StrayFinder = (*Type)(nil)

func clusterIP(spec json.RawMessage) (network string, address netip.Prefix, err error) {
	b, address, err := params(spec)
	if err != nil {
		return "", netip.Prefix{}, err
	}
	return b.Network, address, nil
}

// FindStray implements resourcetype.StrayFinder. A cluster IP that was added by hand answers ARP, and takes the members' clients.
func (t *Type) FindStray(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	return t.strays.FindStray(ctx, inst)
}

// StopStray implements resourcetype.StrayFinder.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	return t.strays.StopStray(ctx, inst)
}
