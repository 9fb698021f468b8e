package journal

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

func idleCluster(t *testing.T) *cluster {
	t.Helper()
	n := newClusterOn(t, func() Disk { return &memoryDisk{} })
	n.pass(2 * time.Second)
	return n
}

// A restarted agent has not checked the members' announcements before its journal's first step (J2).
func TestNothingAppliedBeforeFirstStep(t *testing.T) {
	n := idleCluster(t)
	a := n.start(1)
	if got, from := a.assignment(); got != nil {
		t.Errorf("before the first step, a applies %+v from the %s", got, from)
	}
	a.Step(t.Context())
	if _, from := a.assignment(); from != "API server" {
		t.Errorf("after the first step, a follows %q", from)
	}
}

// unconfirmed changes the heartbeats but returns an error, as the membership loop does while it cannot store its state.
type unconfirmed struct {
	*node
	err error
}

func (u *unconfirmed) SetPending(_ context.Context, pending bool) error {
	u.pending = pending
	return u.err
}

// A call that ends the announcement fails but takes effect. The node must announce its next session all the same (J2).
func TestAnnouncesAfterFailedCall(t *testing.T) {
	n := idleCluster(t)
	b := &unconfirmed{node: n.nodes[2]}
	b.cfg.Membership, n.reaches = b, false
	n.pass(time.Second)
	b.err, n.reaches = errors.New("the state cannot be stored"), true
	n.pass(time.Second)
	n.acknowledge(n.nodes[1].cfg.Gate.Current().Status.Token)
	n.pass(5 * time.Second)
	if b.pending {
		t.Fatal("b has not left the first session")
	}
	n.reaches = false
	n.pass(2 * time.Second)
	b.err = nil
	n.pass(time.Second)
	if !b.loop.machine.Pending() || !b.pending || !b.Announced() {
		t.Errorf("b announces a journal: %t, confirmed: %t, in state %s", b.pending, b.Announced(), b.loop.machine)
	}
}

// epochsFunc implements Epochs.
type epochsFunc func(model.Epoch)

func (f epochsFunc) RaiseFloor(_ string, epoch model.Epoch) error {
	f(epoch)
	return nil
}

// The publisher can read a floor as soon as it is raised. The manager must then see the journal's view too (J14).
func TestJournalShownBeforeItsEpochs(t *testing.T) {
	n := idleCluster(t)
	n.reaches = false
	n.pass(time.Second)
	n.install(9, 1, 2)
	n.pass(time.Second)
	late, raised := n.nodes[3], false
	late.cfg.Epochs = epochsFunc(func(epoch model.Epoch) {
		if epoch <= 4 {
			return
		}
		raised = true
		if shown := late.cfg.Gate.Current().Status; shown == nil || !shown.Pending || shown.LastView < 9 {
			t.Errorf("epoch %d is raised while the status shows the journal %+v", epoch, shown)
		}
	})
	n.install(10, 1, 2, 3)
	n.pass(time.Second)
	if !raised {
		t.Error("the node has not stored the session's epoch")
	}
}
