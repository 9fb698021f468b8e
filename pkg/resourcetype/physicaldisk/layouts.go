package physicaldisk

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

const (
	// layoutTTL is how long Check trusts the disks that it has found for a volume group. Each lookup runs LVM.
	layoutTTL = time.Minute
	// layoutLimit is how long Check waits for a lookup.
	layoutLimit = 3 * time.Second
)

// layouts caches the disks of volume groups for Check. The zero value is ready to use.
type layouts struct {
	mu    sync.Mutex
	found map[layoutKey]cachedLayout
}

type layoutKey struct{ device, group string }

type cachedLayout struct {
	disks []string
	at    time.Time
}

// disks returns all disks of the resource's volume group, or none if LVM has never answered in time.
func (c *layouts) disks(ctx context.Context, host storage, p *v1alpha1.PhysicalDisk) ([]string, error) {
	key := layoutKey{p.Device, p.LVM.VolumeGroup}
	c.mu.Lock()
	cached, ok := c.found[key]
	c.mu.Unlock()
	if ok && time.Since(cached.at) < layoutTTL {
		return cached.disks, nil
	}
	ctx, cancel := context.WithTimeout(ctx, layoutLimit)
	defer cancel()
	l, err := host.Layout(ctx, p)
	switch {
	case ctx.Err() != nil:
		l.Disks = cached.disks // LVM may be slow, or hang on any disk of the host: the checks of the known disks decide
	case err != nil:
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.found == nil {
		c.found = map[layoutKey]cachedLayout{}
	}
	c.found[key] = cachedLayout{disks: l.Disks, at: time.Now()}
	return l.Disks, nil
}
