package inventory

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/unuseddisk"
)

const (
	// unusedInterval is how often the host is asked for disks that nothing uses: nothing is decided from them.
	unusedInterval = time.Minute
	// maxUnusedDisks is the bound of the API.
	maxUnusedDisks = 256
	maxHolds       = 256
)

// UnusedConfig configures UnusedDisks.
type UnusedConfig struct {
	Log logr.Logger
	// OnChange is called when the list has changed.
	OnChange func()
}

// UnusedDisks lists the disks that this host could give to a resource.
type UnusedDisks struct {
	cfg UnusedConfig

	mu   sync.Mutex
	list []v1alpha1.AgentUnusedDisk
}

// NewUnusedDisks returns an empty list.
func NewUnusedDisks(cfg UnusedConfig) *UnusedDisks { return &UnusedDisks{cfg: cfg} }

// Run looks for unused disks until ctx ends.
func (u *UnusedDisks) Run(ctx context.Context) {
	looker := &unuseddisk.Looker{}
	ticker := tick.NewTicker(unusedInterval)
	defer ticker.Stop()
	for {
		disks, err := looker.Look(ctx, time.Now())
		if err != nil {
			u.cfg.Log.V(1).Info("Failed to scan for unused disks", "reason", err.Error())
		} else if ctx.Err() == nil {
			u.take(disks)
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (u *UnusedDisks) take(disks []unuseddisk.Disk) {
	var list []v1alpha1.AgentUnusedDisk
	for _, d := range disks[:min(len(disks), maxUnusedDisks)] {
		list = append(list, v1alpha1.AgentUnusedDisk{
			Device: d.Device, Identity: d.Identity, Size: resource.NewQuantity(d.Size, resource.BinarySI), Reservations: d.Reservations, Holds: state.Truncate(d.Holds, maxHolds),
		})
	}
	u.mu.Lock()
	same := equality.Semantic.DeepEqual(u.list, list)
	u.list = list
	u.mu.Unlock()
	if !same {
		u.cfg.OnChange()
	}
}

// Without returns the unused disks, except those that resources name.
func (u *UnusedDisks) Without(named []v1alpha1.AgentDisk) []v1alpha1.AgentUnusedDisk {
	u.mu.Lock()
	defer u.mu.Unlock()
	var left []v1alpha1.AgentUnusedDisk
	for _, d := range u.list {
		if !snapshot.HasDisk(named, d.Identity) {
			left = append(left, d)
		}
	}
	return left
}
