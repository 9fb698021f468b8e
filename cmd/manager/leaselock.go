package main

import (
	"context"
	"time"

	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/quorate/quorate/controllers/leadership"
)

// leaseTimeout is the usual limit of a request for the Lease. It leaves time for a second attempt.
const leaseTimeout = leadership.RenewDeadline / 2

// pacedLock adapts the leader election to a slow API server. Without it, the leader would miss its renewals, restart, and list all
// objects again. If a standby takes over during a slow renewal, resource versions keep the two leaders' writes apart (O5).
type pacedLock struct {
	resourcelock.Interface
	// timeout returns its argument, or more while the API server is slow.
	timeout func(usual time.Duration) time.Duration
}

func (l pacedLock) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	timeout := l.timeout(leaseTimeout)
	if timeout > leaseTimeout && ctx.Err() == nil {
		ctx = context.WithoutCancel(ctx) // the elector's own deadline is fixed
	}
	return context.WithTimeout(ctx, timeout)
}

// stretched makes the standbys wait for two slow requests: the one that is under way, and the next.
func (l pacedLock) stretched(record resourcelock.LeaderElectionRecord) resourcelock.LeaderElectionRecord {
	record.LeaseDurationSeconds += int(2 * (l.timeout(leaseTimeout) - leaseTimeout) / time.Second)
	return record
}

// Get implements resourcelock.Interface.
func (l pacedLock) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	ctx, cancel := l.limit(ctx)
	defer cancel()
	return l.Interface.Get(ctx)
}

// Create implements resourcelock.Interface.
func (l pacedLock) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	ctx, cancel := l.limit(ctx)
	defer cancel()
	return l.Interface.Create(ctx, l.stretched(record))
}

// Update implements resourcelock.Interface.
func (l pacedLock) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	ctx, cancel := l.limit(ctx)
	defer cancel()
	return l.Interface.Update(ctx, l.stretched(record))
}
