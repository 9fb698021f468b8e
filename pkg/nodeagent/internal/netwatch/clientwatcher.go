package netwatch

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/go-logr/logr"
	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// servesInterval is how often the client networks are looked at even if the kernel tells of no change.
const servesInterval = 5 * time.Second

// ClientConfig configures a ClientWatcher.
type ClientConfig struct {
	Log      logr.Logger
	Settings func() *state.Settings
	// SetServes is called with every result, changed or not.
	SetServes func(context.Context, bool) error
}

// ClientWatcher tells the membership machine whether this host can serve clients. A holder of the witness that cannot gives it up
// to a partition that can (R8i).
type ClientWatcher struct{ cfg ClientConfig }

// NewClientWatcher returns a watcher.
func NewClientWatcher(cfg ClientConfig) *ClientWatcher { return &ClientWatcher{cfg: cfg} }

// Run watches the interfaces until ctx ends.
func (c *ClientWatcher) Run(ctx context.Context) {
	changes := make(chan netlink.LinkUpdate, 16)
	done := make(chan struct{})
	defer close(done)
	if err := netlink.LinkSubscribe(changes, done); err != nil {
		c.cfg.Log.Info("Failed to subscribe to interface changes; polling instead", "reason", err.Error())
		changes = nil
	}
	ticker := tick.NewTicker(servesInterval)
	defer ticker.Stop()
	for {
		if s := c.cfg.Settings(); s != nil {
			if err := c.cfg.SetServes(ctx, serves(s, InterfacesByAddress)); err != nil && ctx.Err() == nil {
				c.cfg.Log.V(1).Info("Failed to tell membership whether this host can serve clients", "reason", err.Error())
			}
		}
		select {
		case <-ctx.Done():
			return
		case _, open := <-changes:
			if !open {
				changes = nil // the socket was lost; the ticker goes on
			}
		case <-ticker.C:
		}
	}
}

// serves says whether any network for clients works on this host. A host without one, or whose interfaces cannot be listed, is not
// said to be cut off: nothing is known of it.
func serves(s *state.Settings, interfaces func() (map[netip.Addr]net.Interface, error)) bool {
	var own map[string]string
	for _, n := range s.Nodes {
		if n.ID == s.Self {
			own = n.Addresses
		}
	}
	byAddress, err := interfaces()
	if err != nil {
		return true
	}
	looked := false
	for _, network := range s.Networks {
		address, err := netip.ParseAddr(own[network.Name])
		if !network.Clients || err != nil {
			continue
		}
		looked = true
		if i, found := byAddress[address]; found && i.Flags&net.FlagUp != 0 && i.Flags&net.FlagRunning != 0 {
			return true
		}
	}
	return !looked
}
