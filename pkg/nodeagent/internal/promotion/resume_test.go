package promotion

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// slowPromotion is a database whose promotion ends only when finish is closed.
type slowPromotion struct {
	*node
	finish chan struct{}
	// bed.mu guards these.
	promoting, interrupted bool
	resumed, detached      bool
}

func (p *slowPromotion) Promote(ctx context.Context, inst *resourcetype.Instance, _ resourcetype.Goal) error {
	p.bed.locked(func() { p.promoting, p.resumed = true, inst.Resumed })
	select {
	case <-p.finish:
		p.bed.locked(func() { p.promoting = false })
		return p.become(v1alpha1.RolePrimary)
	case <-ctx.Done():
		p.bed.locked(func() { p.detached = proc.Detached(ctx) })
		return ctx.Err()
	}
}

func (p *slowPromotion) Reconcile(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) (resourcetype.InstanceState, error) {
	p.bed.locked(func() { p.interrupted = p.interrupted || p.promoting && !goal.Promoted })
	return p.node.Reconcile(ctx, inst, goal)
}

// restartDuringPromotion lets the next agent promote at the epoch. The first one has begun at epoch 1.
func restartDuringPromotion(b *bed, n *node, epoch model.Epoch) *slowPromotion {
	database := &slowPromotion{node: n, finish: make(chan struct{})}
	b.locked(func() { n.other = database })
	ctx, exit := context.WithCancelCause(b.t.Context())
	go func() { _ = n.promote(ctx) }()
	time.Sleep(10 * time.Second)
	exit(proc.ErrDetached)
	time.Sleep(time.Second) // the monitor may be closed before the service
	n.stop()
	time.Sleep(time.Second)
	n.start()
	n.configure(n.instance().Resource, true)
	time.Sleep(time.Second)
	inst := n.instance()
	inst.Resumed, inst.Epoch = true, epoch
	time.AfterFunc(10*time.Second, func() { close(database.finish) })
	b.must(n.service.Promote(b.t.Context(), inst))
	time.Sleep(3 * time.Second)
	return database
}

func TestNextAgentContinuesAPromotion(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		database := restartDuringPromotion(b, first, 1)
		b.locked(func() {
			if !database.detached || database.interrupted || !database.resumed {
				b.t.Errorf("detached: %v, interrupted: %v, resumed: %v", database.detached, database.interrupted, database.resumed)
			}
		})
		first.want(v1alpha1.RolePrimary, true)
		second.want(v1alpha1.RoleReplica, true)
	})
}

func TestPromotionOfAnotherEpochIsNotContinued(t *testing.T) {
	inBed(t, func(b *bed, first, _ *node) {
		database := restartDuringPromotion(b, first, 2)
		b.locked(func() {
			if !database.interrupted || database.resumed {
				b.t.Errorf("interrupted: %v, resumed: %v", database.interrupted, database.resumed)
			}
		})
	})
}
