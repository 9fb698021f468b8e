package journal

import (
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// TestJournalDecides: the group of a lost node goes to one that is there, on every member the same; it is on their disks before, and the
// epochs below are not obeyed any more.
func TestJournalDecides(t *testing.T) {
	n := lose(t)
	for _, id := range []model.NodeID{1, 2} {
		s := n.nodes[id]
		a, from := s.assignment()
		if from != "journal" || a.Node == "node-c" || a.Node == "" || a.Epoch <= 4 || !s.pending {
			t.Fatalf("node %d goes by %+v of the %s: %s", id, a, from, s.loop.machine)
		}
		if len(a.Unproven) != 1 || a.Unproven[0].Node != "node-c" {
			t.Errorf("unproven %+v, want node-c", a.Unproven)
		}
		raw, err := os.ReadFile(s.disk.Path())
		if err != nil {
			t.Fatal(err)
		}
		disk, err := decodeJournal(raw)
		if err != nil || !disk.Pending || replica.EpochOf(disk.Copy.Groups[0]) != a.Epoch {
			t.Errorf("node %d: %v, on its disk: %+v", id, err, disk)
		}
		if s.floors["u"] != model.Epoch(a.Epoch) {
			t.Errorf("node %d obeys epochs from %d, want %d", id, s.floors["u"], a.Epoch)
		}
	}
}

// TestSavedBeforeSent: while the state cannot be written nothing is sent, nothing is said and nothing is obeyed (J2).
func TestSavedBeforeSent(t *testing.T) {
	n := newCluster(t)
	n.pass(2 * time.Second)
	b := n.nodes[2]
	if _, from := b.assignment(); from != "API server" {
		t.Fatalf("b obeys %q", from)
	}
	b.full, n.reaches = errors.New("the disk is full"), false
	n.pass(2 * time.Second)
	a, from := b.assignment()
	if len(b.sent) != 0 || b.pending || a != nil {
		t.Errorf("b has sent to %v, its heartbeats say %t, and it obeys %+v of the %s", b.sent, b.pending, a, from)
	}
	if list := b.cfg.Problems.List(); len(list) != 1 || list[0].Reason != problemJournal {
		t.Errorf("problems %v", list)
	}
	b.full = nil
	n.pass(time.Second)
	if _, from := b.assignment(); len(b.sent) == 0 || !b.pending || from != "journal" || len(b.cfg.Problems.List()) != 0 {
		t.Errorf("b has sent to %v, its heartbeats say %t, and it obeys the %s", b.sent, b.pending, from)
	}
}

// TestHeldUntilTold: what the machine sends waits until the heartbeats say that the node goes by its journal.
func TestHeldUntilTold(t *testing.T) {
	n := newCluster(t)
	n.pass(2 * time.Second)
	b := n.nodes[2]
	b.mute, n.reaches = errors.New("no heartbeats are sent"), false
	n.pass(2 * time.Second)
	if len(b.sent) != 0 || b.announced.Load() {
		t.Errorf("b has sent to %v before its heartbeats say anything", b.sent)
	}
	if _, from := b.assignment(); from == "API server" {
		t.Error("b obeys the API server although it has joined a session")
	}
	b.mute = nil
	n.pass(time.Second)
	if len(b.sent) == 0 || !b.announced.Load() {
		t.Error("b is silent although its heartbeats say it")
	}
}

// TestNothingObeyedInBetween: a node whose peer goes by a journal obeys the API server no more, from its very next look, and in a view whose
// members it has not heard in it, it obeys nobody.
func TestNothingObeyedInBetween(t *testing.T) {
	n := newCluster(t)
	n.pass(time.Second)
	a := n.nodes[1]
	n.nodes[2].pending = true
	if got, from := a.assignment(); got != nil {
		t.Errorf("a obeys the %s beside a member with a journal, before its own journal has looked", from)
	}
	n.nodes[2].pending = false
	n.install(9, 1, 2, 3)
	if got, from := a.assignment(); got != nil {
		t.Errorf("a obeys the %s in a view that its journal has not seen", from)
	}
	if a.cfg.Gate.Current().MayPublish(a.Snapshot()) {
		t.Error("a publishes a view whose members have not told")
	}
	n.pass(100 * time.Millisecond)
	if _, from := a.assignment(); from != "API server" || !a.cfg.Gate.Current().MayPublish(a.Snapshot()) {
		t.Errorf("a obeys %q", from)
	}
}

// TestTellsBeforeItJoins: with its first answer a member tells the newest that the API server has shown it, and what is on it (J7).
func TestTellsBeforeItJoins(t *testing.T) {
	n := newCluster(t)
	n.pass(2 * time.Second)
	b := n.nodes[2]
	b.loop.copied = n.clock.Now()
	n.assign("node-b", 2, 5) // it would be copied a second later
	b.epoch, n.reaches = 5, false
	n.pass(2 * time.Second)
	m := b.first[1]
	if m == nil || m.Follow == nil || m.Follow.Copy == nil || m.Follow.Report == nil {
		t.Fatalf("the first answer: %+v", m)
	}
	if got := replica.EpochOf(m.Follow.Copy.Groups[0]); got != 5 || m.Follow.Report.Agent.Groups[0].Epoch != 5 {
		t.Errorf("told epoch %d, and that %+v is here", got, m.Follow.Report.Agent.Groups)
	}
}

// TestKeptOverRestart: an agent that is started again goes by its journal from the first, without anybody's help, and says so.
func TestKeptOverRestart(t *testing.T) {
	n := lose(t)
	want, _ := n.nodes[2].assignment()
	s := n.start(2)
	if a, from := s.assignment(); a != nil {
		t.Errorf("obeys %+v of the %s before anything is read", a, from)
	}
	if !s.loop.machine.Pending() {
		t.Fatal("the journal is forgotten")
	}
	s.Step(t.Context())
	if a, from := s.assignment(); from != "journal" || a.Epoch != want.Epoch || !s.announced.Load() {
		t.Errorf("obeys %+v of the %q", a, from)
	}
}

// TestUnreadableJournal: a node whose file is damaged obeys nobody, says that it has lost a journal, and gets the others' (J5). The file is
// kept.
func TestUnreadableJournal(t *testing.T) {
	n := lose(t)
	s := n.nodes[2]
	if err := os.WriteFile(s.disk.Path(), []byte("rubbish"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.cut, s.full = true, errors.New("the disk is full")
	s = n.start(2)
	s.Step(t.Context())
	s.full = nil
	s = n.start(2) // what was read and not written is read again
	s.Step(t.Context())
	if a, from := s.assignment(); a != nil || !s.loop.machine.Lost() || !s.pending {
		t.Errorf("obeys %+v of the %s, %s", a, from, s.loop.machine)
	}
	if raw, err := os.ReadFile(s.disk.Path() + unreadableSuffix); err != nil || string(raw) != "rubbish" {
		t.Errorf("kept %q, %v", raw, err)
	}
	if w := s.cfg.Gate.Current().Status; w == nil || !w.Lost || !w.Pending {
		t.Errorf("status.agent.journal is %+v", w)
	}
	if again := n.start(2); !again.loop.machine.Lost() || !again.loop.machine.Pending() {
		t.Errorf("after another start: %s", again.loop.machine)
	}
	n.nodes[2].cut = false
	n.pass(2 * time.Second)
	if _, from := n.nodes[2].assignment(); from != "journal" {
		t.Errorf("obeys %q after the others have told: %s", from, n.nodes[2].loop.machine)
	}
}

// TestPublishesAndEnds: with the API server back, the reporter publishes the journal, nothing that controllers write is obeyed before it is
// acknowledged, and then everybody obeys the API server again.
func TestPublishesAndEnds(t *testing.T) {
	n := lose(t)
	before, _ := n.nodes[1].assignment()
	n.reaches = true
	n.assign("node-b", 2, 90000)
	n.pass(time.Second)
	for _, id := range []model.NodeID{1, 2} {
		if a, from := n.nodes[id].assignment(); from != "journal" || a.Epoch != before.Epoch {
			t.Errorf("node %d obeys %+v of the %s", id, a, from)
		}
	}
	word := n.nodes[1].cfg.Gate.Current().Status
	if word == nil || !word.Pending || word.Token == "" || n.nodes[2].cfg.Gate.Current().Status.Token != "" {
		t.Fatalf("the reporter publishes %+v", word)
	}
	entries, err := replica.ReadPage(word.Page)
	if err != nil || !slices.ContainsFunc(entries, func(e replica.Entry) bool { return e.Status.Assignment.Epoch == before.Epoch }) {
		t.Fatalf("%v: %v", entries, err)
	}
	n.acknowledge(word.Token)
	n.pass(3 * time.Second)
	for _, id := range []model.NodeID{1, 2} {
		s := n.nodes[id]
		if _, from := s.assignment(); from != "API server" || s.pending || s.cfg.Gate.Current().Status != nil {
			t.Errorf("node %d obeys the %q, its heartbeats say %t: %s", id, from, s.pending, s.loop.machine)
		}
	}
}

// TestAcknowledgedAsTheViewChanges: the acknowledgement is seen in the moment in which the session that asked for it ends with its view. The
// next session looks for it by itself: the API server may show nothing new for long.
func TestAcknowledgedAsTheViewChanges(t *testing.T) {
	n := lose(t)
	n.reaches = true
	n.pass(time.Second)
	word := n.nodes[1].cfg.Gate.Current().Status
	if word == nil || word.Token == "" {
		t.Fatalf("the reporter publishes %+v", word)
	}
	n.install(10, 1, 2)
	n.acknowledge(word.Token)
	n.pass(3 * time.Second)
	for _, id := range []model.NodeID{1, 2} {
		s := n.nodes[id]
		if _, from := s.assignment(); from != "API server" || s.cfg.Gate.Current().Status != nil {
			t.Errorf("node %d obeys the %q: %s", id, from, s.loop.machine)
		}
	}
}

// TestBusyBeginning: while a life begins it is not known what is on the node: it joins no session.
func TestBusyBeginning(t *testing.T) {
	n := newCluster(t)
	n.pass(time.Second)
	b := n.nodes[2]
	b.beginning = true
	n.reaches = false
	n.pass(2 * time.Second)
	if b.pending || len(b.sent) != 0 {
		t.Error("b has joined before its life has begun")
	}
	b.beginning = false
	n.pass(time.Second)
	if !b.pending {
		t.Error("b has not joined")
	}
}

// TestNotAllowed: where the Cluster does not allow it, nothing is asked or decided. A host stores only its copy of the objects.
func TestNotAllowed(t *testing.T) {
	n := newCluster(t)
	for _, s := range n.nodes {
		s.noAutonomy = true
	}
	n.pass(time.Second)
	n.reaches = false
	n.pass(time.Second)
	n.install(9, 1, 2)
	for _, id := range []model.NodeID{1, 2} {
		s := n.nodes[id]
		s.Step(t.Context())
		if _, from := s.assignment(); from != "API server" || !s.cfg.Gate.Current().MayPublish(s.Snapshot()) {
			t.Errorf("node %d obeys %q", id, from)
		}
		s.disk.(realDisk).writes.Wait() // the copy is written in the background
		raw, err := os.ReadFile(s.disk.Path())
		if err != nil {
			t.Fatal(err)
		}
		if disk, err := decodeJournal(raw); err != nil || disk.Pending || len(disk.Journal) != 0 || disk.Copy == nil {
			t.Errorf("node %d: %v, on its disk: %+v", id, err, disk)
		}
	}
}

func FuzzDecodeJournal(f *testing.F) {
	c := replica.Of(newObjects())
	raw, err := encodeJournal(&autonomy.State{Pending: true, Copy: c, Journal: []replica.Entry{{UID: "u", Status: &v1alpha1.ResourceGroupStatus{}}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Add([]byte{})
	f.Fuzz(func(_ *testing.T, raw []byte) {
		s, err := decodeJournal(raw)
		if err != nil || s.Copy == nil {
			return
		}
		s.Copy.Apply(s.Journal) // what is accepted can be used
		replica.Newest(s.Copy, replica.Of(newObjects()))
	})
}

func newObjects() *snapshot.Objects {
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "shop", UID: "u"}}
	g.Status.Assignment = &v1alpha1.Assignment{Node: "a", Epoch: 3}
	return &snapshot.Objects{
		Name: "demo", Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}, Groups: []*v1alpha1.ResourceGroup{g},
		Nodes: []*v1alpha1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "a"}}},
	}
}
