package netwatch

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/go-logr/logr"
	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// servesInterval is how soon the client networks are checked after a change of the addresses or the settings.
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
type ClientWatcher struct {
	cfg   ClientConfig
	pacer *poll.Pacer
}

// NewClientWatcher returns a watcher.
func NewClientWatcher(cfg ClientConfig) *ClientWatcher {
	return &ClientWatcher{cfg: cfg, pacer: poll.NewPacer(servesInterval)}
}

// Inputs returns the changes that the watcher depends on.
func (c *ClientWatcher) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Membership: c.pacer.Request}
}

// Run watches the interfaces until ctx ends. It acts on a change of a link at once.
func (c *ClientWatcher) Run(ctx context.Context) {
	links := make(chan struct{}, 1)
	go hearKernel(ctx, c.cfg.Log, netlink.AddrSubscribe, c.pacer.Request)
	go hearKernel(ctx, c.cfg.Log, netlink.LinkSubscribe, func() {
		select {
		case links <- struct{}{}:
		default:
		}
	})

	// The ticker repeats a listing that has failed.
	ticker := tick.NewTicker(relistInterval)
	defer ticker.Stop()
	for {
		if s := c.cfg.Settings(); s != nil {
			if err := c.cfg.SetServes(ctx, serves(s, InterfacesByAddress)); err != nil && ctx.Err() == nil {
				c.cfg.Log.V(1).Info("Failed to tell membership whether this host can serve clients", "reason", err.Error())
				c.pacer.Request()
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-links:
		case <-c.pacer.Ticks():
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
