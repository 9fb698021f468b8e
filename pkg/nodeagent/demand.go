package nodeagent

import (
	"slices"
	"sync/atomic"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// demand caches whether any Resource of the cluster needs a mesh channel.
type demand struct {
	// current is true while inUse reflects the cached objects.
	current, inUse atomic.Bool
}

// needed reports whether any resource matches. It keeps its last answer while the objects are unavailable.
func (d *demand) needed(objects func() *apicache.Reader, match func(*v1alpha1.Resource) bool) bool {
	if d.current.Swap(true) {
		return d.inUse.Load()
	}
	if reader := objects(); reader != nil {
		if all, err := reader.AllResources(); err == nil {
			d.inUse.Store(slices.ContainsFunc(all, match))
			return d.inUse.Load()
		}
	}
	d.current.Store(false)
	return d.inUse.Load()
}
