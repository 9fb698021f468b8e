package mesh

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

const (
	// heardPingEvery replaces pingEvery while heartbeats arrive on the connection's network. Pings then only have to find faults
	// of TCP, such as a firewall. Agents of every version close a connection after silentAfter without one.
	heardPingEvery = time.Second
	// unheardTimeout is how long a peer has to answer once those heartbeats have stopped.
	unheardTimeout = 100 * time.Millisecond
)

// noteHeartbeats asks the configuration whether heartbeats arrive from the connection's address.
func (o *peer) noteHeartbeats() {
	o.mu.Lock()
	defer o.mu.Unlock()
	heard := o.current != nil && o.mesh.cfg.Heard != nil && o.mesh.cfg.Heard(o.id, o.link.Address.Addr())
	if o.heard.Swap(heard) && !heard {
		signal(o.unheard)
	}
}

func (o *peer) pingInterval() time.Duration {
	if o.heard.Load() {
		return heardPingEvery
	}
	return pingEvery
}

// pings sends pings until the connection fails.
func (o *peer) pings(ctx context.Context, c *secured) error {
	timer := time.NewTimer(tick.Until(pingEvery))
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-timer.C:
		case <-o.unheard:
			if err := c.conn.SetReadDeadline(time.Now().Add(unheardTimeout)); err != nil {
				return fmt.Errorf("setting a deadline: %w", err)
			}
		}
		// The interval is chosen before the ping, so that the deadline that follows its answer covers a longer one.
		timer.Reset(tick.Until(o.pingInterval()))
		if err := c.extend(); err != nil {
			return err
		}
		if err := c.write(kindPing, nil); err != nil {
			return err
		}
	}
}
