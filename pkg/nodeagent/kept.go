package nodeagent

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/tick"
)

const keptExpiryInterval = 10 * time.Minute

// expireKept deletes the data that repairs have set aside, once its retention has ended. It also covers the data of
// resources that no longer run here.
func (a *agent) expireKept(ctx context.Context) {
	for tick.Sleep(ctx, keptExpiryInterval) == nil {
		stores, err := kept.Stores(a.opts.StateDir)
		if err != nil {
			a.log.Error(err, "Failed to list the kept data; retrying")
		}
		for _, store := range stores {
			removed, err := store.Expire(ctx, time.Now())
			if err != nil {
				a.log.Error(err, "Failed to delete expired kept data; retrying", "directory", store.Dir)
			}
			for _, entry := range removed {
				a.log.Info("Deleted expired kept data", "id", entry.ID, "owner", entry.Owner, "reason", entry.Reason)
			}
		}
	}
}
