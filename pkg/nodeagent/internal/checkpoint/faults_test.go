package checkpoint

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

func TestMoveAwayFromAHungHost(t *testing.T) {
	p, a, b := newPair(t)
	must(t, p.start(a))
	p.stop(a, "first")
	p.awaitState(a, v1alpha1.CheckpointSaved, "")
	// The worker calls MayAct, which stands in for a system call that hangs.
	inst := p.instance()
	ctx, hung := context.WithCancel(t.Context())
	inst.MayAct = func() error {
		hung()
		<-t.Context().Done()
		return t.Context().Err()
	}
	if a.Restore(ctx, inst) == nil {
		t.Fatal("the worker does not hang")
	}
	p.skipped.Add(int64(stalledAfter))
	p.write("files of b")
	done := make(chan error, 1)
	go func() { done <- p.start(b) }()
	p.await("the next owner starts", func() bool {
		p.skipped.Add(int64(time.Second))
		return len(done) > 0
	})
	must(t, <-done)
	p.want("first")
}

func TestDeletedReplicaIsFetchedAgain(t *testing.T) {
	p, a, b := newPair(t)
	must(t, p.start(a))
	p.stop(a, "first")
	p.awaitState(a, v1alpha1.CheckpointSaved, "")
	must(t, os.Remove(filepath.Join(b.dir, app.UID+saveSuffix)))
	p.write("files of b")
	if p.start(b) != nil {
		must(t, p.start(b))
	}
	p.want("first")
}

// The status is the only sign of an earlier save that a first start has, so waiting must not leave one there.
func TestWaitingFirstStartClaimsNoSave(t *testing.T) {
	p, a, b := newPair(t)
	p.nodes.Delete(model.NodeID(2))
	done := make(chan error, 1)
	go func() { done <- p.start(a) }()
	p.await("the start waits", func() bool {
		p.skipped.Add(int64(time.Second))
		return a.Status(app.UID) != nil
	})
	if status := a.Status(app.UID); status.State != v1alpha1.CheckpointWaiting || status.Version != "" {
		t.Errorf("status %+v", status)
	}
	p.nodes.Store(model.NodeID(2), b)
	must(t, <-done)
}
