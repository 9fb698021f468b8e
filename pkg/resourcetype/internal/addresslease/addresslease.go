// Package addresslease is the health check of a virtual IP's lease in the kernel.
package addresslease

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// The wait counts polls, so that a stall of the whole agent does not use it up.
const (
	polls    = 25
	interval = 20 * time.Millisecond
)

// Check fails if the guard drops the address's traffic. On a node with quorum, it first gives the agent time to resume
// a lease that expired through a late renewal, because a failure would restart everything that depends on the address.
func Check(ctx context.Context, inst *resourcetype.Instance, guard addressguard.Guard, ip netip.Addr) error {
	for poll := 0; ; poll++ {
		state := guard.State(ip)
		if state == addressguard.Leased || state == addressguard.Waiting {
			return nil
		}
		mayResume := state == addressguard.Silent && poll < polls && inst.MayStart() == nil
		if !mayResume || tick.Sleep(ctx, interval) != nil {
			return fmt.Errorf("address %s no longer has a lease (%s)", ip, state)
		}
	}
}
