package protocol

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// pushAgainAfter is how long a node has to store a save before the owner sends the content again.
const pushAgainAfter = time.Second

// ErrNotOwner means that another node has taken the checkpoint over, or that this node has lost quorum.
var ErrNotOwner = errors.New("this node no longer owns the checkpoint")

// session is one node's ownership of the checkpoint. It outlasts the resource's stop, so that the last save reaches every node.
type session struct {
	assigned model.Epoch
	// next is the version of the next save. origin is the digest of the save from which the session started.
	next   Version
	origin string
	saved  bool
	// stoppedIn is the view in which the resource stopped, if it has.
	stopped   bool
	stoppedIn model.ViewID
	// acked are the nodes that have stored the newest save and said so in the current view.
	acked map[model.NodeID]bool
	// volatile are those that have it only in memory.
	volatile  map[model.NodeID]bool
	nextPush  map[model.NodeID]time.Duration
	nextOffer time.Duration
}

func (s *session) resend() {
	s.volatile = map[model.NodeID]bool{}
	s.acked, s.nextPush, s.nextOffer = map[model.NodeID]bool{}, map[model.NodeID]time.Duration{}, 0
}

func (m *Machine) open(epoch model.Epoch) {
	head := m.replica.Head
	// Epochs can fall when the API server is restored from a backup. View numbers cannot. The epoch is raised only where it must be,
	// because a successor that has seen no save of this owner could not know by how much.
	next := Version{View: m.cluster.View.Number, Epoch: epoch, Seq: head.Version.Seq + 1}
	if head.Version.View == next.View && head.Version.Epoch >= epoch {
		next.Epoch = head.Version.Epoch
		if head.Writer != m.cluster.Self.ID {
			next.Epoch++ // above the late saves of that writer, too
		}
	}
	m.claim, m.session = nil, &session{assigned: epoch, next: next, origin: head.Digest}
	m.session.resend()
}

// Adopt makes this node the owner of the checkpoint of a resource that already runs here, so that its files are the newest
// state (O35). It does nothing while the node does not act, or if another node has saved at this epoch or a later one.
func (m *Machine) Adopt(epoch model.Epoch) {
	head := m.replica.Head
	if m.session == nil && m.cluster.acting() && (head.Writer == m.cluster.Self.ID || head.Version.Epoch < epoch) {
		m.open(epoch)
	}
}

// Stop records that the resource, which ran here, stopped while the node acted in the view. A final Save may follow.
func (m *Machine) Stop(view model.ViewID) {
	// After a restart, the agent may not have adopted the checkpoint yet. It is too late for that, because the successor may have
	// started. The final save continues this node's last version instead, which is below the successor's.
	r := m.replica
	if head := r.Head; m.session == nil && m.claim == nil && r.Local && r.Synced == m.cluster.Self && head.Writer == m.cluster.Self.ID {
		head.Version.Seq++
		m.session = &session{next: head.Version, origin: head.Origin}
		m.session.resend()
	}
	if m.session != nil && !m.session.stopped {
		m.session.stopped, m.session.stoppedIn = true, view
	}
}

// Owner reports whether Save may be called.
func (m *Machine) Owner() bool { return m.session != nil }

// Release gives up a claim or the ownership.
func (m *Machine) Release() { m.claim, m.session = nil, nil }

// BeginRestore records that the host's files are about to change. After a crash, the next start then restores them again (O35).
func (m *Machine) BeginRestore() error {
	if !m.replica.Local {
		return nil
	}
	r := m.replica
	r.Local = false
	return m.store(r, nil)
}

// UseLocalFiles records that the resource runs with the host's files, even if they cannot be saved now.
func (m *Machine) UseLocalFiles() { m.replica.Local = true }

// Save stores the host's files as a new version and offers it to the other nodes. It does nothing if they have not changed.
func (m *Machine) Save(now time.Duration, digest string, data []byte) error {
	s := m.session
	if s == nil {
		return ErrNotOwner
	}
	if s.saved && digest == m.replica.Head.Digest {
		return nil
	}
	r := m.replica
	r.Head, r.Local = Head{Version: s.next, Writer: m.cluster.Self.ID, Digest: digest, Origin: s.origin}, true
	if m.cluster.acting() {
		r = m.stamped(r)
	}
	s.next.Seq++ // also after a failure, because a write that reports an error may have reached the disk
	if err := m.store(r, data); err != nil {
		return err
	}
	s.saved = true
	s.resend()
	m.Tick(now)
	return nil
}

func (m *Machine) hasSaved() bool { return m.session != nil && m.session.saved }

// Safe reports whether this owner's newest save would survive a failover (O32).
func (m *Machine) Safe() bool {
	if !m.hasSaved() || !m.cluster.acting() {
		return false
	}
	// A later view may lack a successor that has already started without this save.
	if m.session.stopped && m.session.stoppedIn != m.cluster.View && enforced(ruleStopped) {
		return false
	}
	return len(m.Behind()) == 0 && !m.AwaitsWitness()
}

// Behind returns the nodes that keep the newest save from being safe.
func (m *Machine) Behind() []model.NodeID {
	if !m.hasSaved() || !m.cluster.acting() {
		return nil
	}
	behind := m.unacked(m.cluster.holders())
	if m.cluster.needsOneOf(func(id model.NodeID) bool { return m.session.acked[id] || id == m.cluster.Self.ID }) {
		behind = slices.DeleteFunc(behind, func(id model.NodeID) bool { return m.session.volatile[id] })
	}
	return behind
}

// Stored reports whether the node is known to have this owner's newest save on disk.
func (m *Machine) Stored(id model.NodeID) bool {
	return m.hasSaved() && (m.session.acked[id] || id == m.cluster.Self.ID)
}

func (m *Machine) unacked(nodes []model.NodeID) []model.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id model.NodeID) bool { return m.session.acked[id] || id == m.cluster.Self.ID })
}

func (m *Machine) offer(now time.Duration) {
	if !m.hasSaved() || now < m.session.nextOffer {
		return
	}
	m.session.nextOffer = now + repeatAfter
	for _, id := range m.unacked(m.cluster.Members) {
		m.send(id, Message{Kind: Offer})
	}
}

func (m *Machine) acknowledged(now time.Duration, from model.NodeID, ack Message) error {
	head := ack.Head
	switch s := m.session; {
	case !m.hasSaved():
	case head == m.replica.Head:
		s.acked[from], s.volatile[from] = s.acked[from] || !ack.Volatile, ack.Volatile
	case !s.acked[from] && head.Version.Compare(m.replica.Head.Version) < 0 && now >= s.nextPush[from]:
		s.nextPush[from] = now + pushAgainAfter
		data, err := m.disk.Data()
		if err != nil {
			return err
		}
		m.send(from, Message{Kind: Push, Data: data})
	}
	return nil
}
