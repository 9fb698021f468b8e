package journal

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// withoutManager loses the owner while the API server is reachable.
func withoutManager(t *testing.T) *cluster {
	t.Helper()
	n := newClusterOn(t, func() Disk { return &memoryDisk{} })
	n.pass(2 * time.Second)
	n.install(9, 1, 2)
	return n
}

func (s *node) reports(reason string) bool {
	return snapshot.HasProblem(&v1alpha1.AgentStatus{Problems: s.cfg.Problems.List()}, reason)
}

// The loop gets no wake-up when a deadline passes, so Step must ask for it.
func TestWakesToStepIn(t *testing.T) {
	n := withoutManager(t)
	a, began := n.nodes[1], n.clock.Now()
	for wait := a.Step(t.Context()); !a.pending && n.clock.Now()-began < journalIdle; wait = a.Step(t.Context()) {
		n.clock.Advance(wait)
	}
	if took := n.clock.Now() - began; took != 500*time.Millisecond {
		t.Errorf("the coordinator stepped in after %v", took)
	}
}

// The copy is up to a second old, so it is read again before a session is opened.
func TestLooksAgainBeforeSteppingIn(t *testing.T) {
	n := withoutManager(t)
	n.pass(100 * time.Millisecond)
	for _, s := range n.nodes {
		s.loop.copied = n.clock.Now()
	}
	n.assign("node-b", 2, 5)
	n.pass(2 * time.Second)
	if a, b := n.nodes[1], n.nodes[2]; len(a.sent)+len(b.sent) != 0 {
		t.Errorf("messages were sent: %+v, %+v", a.first, b.first)
	}
}

func TestPendingJournalIsReported(t *testing.T) {
	n := withoutManager(t)
	b := n.nodes[2]
	n.pass(replayTimeout)
	if a, from := b.assignment(); from != "journal" || a.Node == "node-c" || b.reports(v1alpha1.ProblemJournalPending) {
		t.Fatalf("b applies %+v from the %s, and reports %v", a, from, b.cfg.Problems.List())
	}
	n.pass(time.Second)
	if !b.reports(v1alpha1.ProblemJournalPending) {
		t.Errorf("problems %v", b.cfg.Problems.List())
	}
	n.acknowledge(n.nodes[1].cfg.Gate.Current().Status.Token)
	n.pass(200 * time.Millisecond)
	if list := b.cfg.Problems.List(); len(list) != 0 {
		t.Errorf("problems after the replay: %v", list)
	}
}

func TestFullDiskDoesNotBlockTheManager(t *testing.T) {
	for _, full := range []model.NodeID{1, 2} {
		n := newClusterOn(t, func() Disk { return &memoryDisk{} })
		n.pass(2 * time.Second)
		s := n.nodes[full]
		s.full, n.reaches = errors.New("the disk is full"), false
		n.pass(2 * time.Second)
		n.reaches = true
		n.pass(3 * time.Second)
		for id, o := range n.nodes {
			if _, from := o.assignment(); from != "API server" || o.cfg.Gate.Current().Status != nil {
				t.Errorf("disk of node %d full: node %d follows %q: %s", full, id, from, o.loop.machine)
			}
		}
		if !s.reports(problemJournal) {
			t.Errorf("node %d does not report its disk", full)
		}
		s.full = nil
		n.pass(2 * copyRest)
		if s.reports(problemJournal) {
			t.Errorf("node %d still reports its disk", full)
		}
	}
}

// A write that hangs would keep the agent from exiting, so the copy waits until the state directory works again.
func TestNoCopyOnHungDisk(t *testing.T) {
	var disks []*memoryDisk
	n := newClusterOn(t, func() Disk {
		disks = append(disks, &memoryDisk{})
		return disks[len(disks)-1]
	})
	n.pass(2 * time.Second)
	written := func() (count int) {
		for _, d := range disks {
			if d.content != nil {
				count++
			}
			d.content = nil
		}
		return count
	}
	written()
	changed := *n.objects
	changed.Cluster = n.objects.Cluster.DeepCopy()
	changed.Cluster.Labels = map[string]string{"changed": "yes"}
	n.objects = &changed
	for _, s := range n.nodes {
		s.cfg.Problems.SetOne(v1alpha1.ProblemStateNotWritable, "", "writes hang")
		s.APIChanged()
	}
	n.pass(3 * copyRest)
	if count := written(); count != 0 {
		t.Errorf("%d nodes wrote to a disk that hangs", count)
	}
	for _, s := range n.nodes {
		s.cfg.Problems.SetOne(v1alpha1.ProblemStateNotWritable, "", "")
	}
	n.pass(3 * copyRest)
	if count := written(); count != len(n.nodes) {
		t.Errorf("%d of %d nodes wrote the copy after the disk recovered", count, len(n.nodes))
	}
}

func TestNoSessionWhileUnlinked(t *testing.T) {
	n := withoutManager(t)
	a := n.nodes[1]
	a.links = map[model.NodeID]bool{2: false, 3: false}
	n.pass(2 * time.Second)
	if a.pending {
		t.Fatal("a session was opened that b cannot join")
	}
	a.links[2] = true
	n.pass(200 * time.Millisecond)
	if got, from := a.assignment(); from != "journal" || got.Node == "node-c" {
		t.Errorf("a applies %+v from the %s", got, from)
	}
}
