package inventory

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/internal/mpath"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// slowDisk is how long one disk may hold up a scan before the remaining disks are checked concurrently.
	slowDisk = 500 * time.Millisecond
	// ownerHeadStart is how long a disk that returns from an outage stays hidden. The owner needs multipathd's next path check
	// and a health check to notice the return; if another node reported it first, the waiting group would be moved (O28).
	ownerHeadStart = 15 * time.Second
	// longOutage is the length from which an outage may have an owner waiting although the API does not show it.
	longOutage = 30 * time.Second
	// queueingTTL is how long a map's queueing setting is cached.
	queueingTTL = time.Minute
)

// checkDisks runs the checks of the disk resources. During an array outage each takes until its timeout, and one after the other
// they would outlast the scan: the host would go on reporting disks that it has lost.
func (s *Scanner) checkDisks(ctx context.Context, resources []*v1alpha1.Resource) map[*v1alpha1.Resource][]resourcetype.Problem {
	var (
		mu         sync.Mutex
		all        sync.WaitGroup
		concurrent bool
	)
	found := map[*v1alpha1.Resource][]resourcetype.Problem{}
	for _, r := range resources {
		t, err := s.cfg.Types.Get(string(r.Spec.Type))
		checker, ok := t.(resourcetype.Checker)
		if err != nil || !ok || snapshot.Disk(r) == "" {
			continue
		}
		spec, err := json.Marshal(r.Spec)
		if err != nil {
			continue
		}
		done := make(chan struct{})
		all.Go(func() {
			defer close(done)
			problems := checker.Check(ctx, spec)
			mu.Lock()
			defer mu.Unlock()
			found[r] = problems
		})
		if !concurrent {
			select {
			case <-done:
			case <-time.After(slowDisk):
				concurrent = true
			}
		}
	}
	all.Wait()
	return found
}

// outages holds the disks that this host has lost, by device. It belongs to one goroutine.
type outages map[string]outage

type outage struct {
	began time.Time
	// hiddenUntil is set when the disk answers again.
	hiddenUntil time.Time
}

// hides notes the result of a disk's check, and reports whether the disk must stay hidden although it answers.
func (o outages) hides(r *v1alpha1.Resource, answers bool, now time.Time) bool {
	device := snapshot.Disk(r)
	last, lost := o[device]
	switch {
	case !answers && !lost:
		o[device] = outage{began: now}
		return false
	case !answers:
		o[device] = outage{began: last.began}
		return false
	case !lost:
		return false
	case last.hiddenUntil.IsZero() && ownerMayWait(r, last.began, now):
		last.hiddenUntil = now.Add(ownerHeadStart)
		o[device] = last
	}
	if now.Before(last.hiddenUntil) {
		return true
	}
	delete(o, device)
	return false
}

// ownerMayWait reports whether the disk may be in use by a node that waits for it. A node that mounted it during
// this host's outage did not share the outage.
func ownerMayWait(r *v1alpha1.Resource, began, now time.Time) bool {
	mountedSince := r.Status.OnlineSince != nil && r.Status.OnlineSince.After(began)
	paused := r.Status.Reason == string(lifecycle.ReasonStoragePaused) || r.Status.Reason == string(model.PreconditionStorage)
	return r.Status.State == v1alpha1.ResourceOnline && (paused || now.Sub(began) >= longOutage && !mountedSince)
}

// queueing caches which multipath maps queue without a limit, by device. It belongs to one goroutine.
type queueing map[string]queueingSetting

type queueingSetting struct {
	forever bool
	at      time.Time
}

// forever reports whether a PhysicalDisk is on a map that queues I/O without a limit.
func (q queueing) forever(ctx context.Context, spec *v1alpha1.ResourceSpec, now time.Time) bool {
	if spec.PhysicalDisk == nil {
		return false
	}
	device := spec.PhysicalDisk.Device
	if now.Sub(q[device].at) < queueingTTL {
		return q[device].forever
	}
	host := blockdev.Host()
	d, err := host.Find(device)
	if err != nil {
		return false
	}
	disks, err := host.Disks(d)
	if err != nil {
		return false
	}
	// The entry is stored even after a timeout, so that a stuck multipathd costs one scan a minute and not every scan.
	forever, _ := mpath.QueuesForever(ctx, disks[0])
	q[device] = queueingSetting{forever: forever, at: now}
	return forever
}
