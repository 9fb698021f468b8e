package alerts

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// problemSource names the notifier in the list of problems.
	problemSource = "alerts"
	// warmUp is how long a host that has just joined leaves the sending to the others, until it has their ledgers.
	// It is longer than recoveryDelay, so that the sender does not change while it reports that host's return.
	warmUp = 20 * time.Second
)

// peers holds the last status of each other host's notifier. Digests are those of its ledgers, and Failing the
// receivers that it cannot reach. Both are by the key of a lane.
type peers struct {
	statuses clusterstate.Received[clusterstate.SenderStatus]
	started  time.Time
}

// of returns a peer's status. Once that is no longer current, the other hosts send in the peer's place.
func (p peers) of(id model.NodeID, now time.Time) (status clusterstate.SenderStatus, current bool) {
	return p.statuses.Get(id, now.Sub(p.started), clusterstate.NoteLifetime)
}

// place returns how many hosts come before this one as the sender for a receiver. Hosts that cannot hear each other
// both get 0: a message may be sent twice, but is not lost.
func (p peers) place(s *state.Snapshot, own *clusterstate.SenderStatus, lane string, now time.Time) int {
	order := func(id model.NodeID, st *clusterstate.SenderStatus) []int {
		last := func(is bool) int { return slices.Index([]bool{false, true}, is) }
		return []int{last(st.Failing[lane]), last(!st.Warm), last(!s.NodeReachesAPI(id)), int(id)}
	}
	before := 0
	for _, status := range s.Peers {
		other, current := p.of(status.ID, now)
		_, knowsReceiver := other.Digests[lane]
		together := !status.Silent && (!s.Quorate() || s.View.Has(status.ID))
		available := together && knowsReceiver && current
		if available && slices.Compare(order(status.ID, &other), order(s.Self.ID, own)) < 0 {
			before++
		}
	}
	return before
}

// Receive takes the notifier's part of another agent's note. It never blocks; a dropped note is repeated.
func (n *Notifier) Receive(from model.NodeID, note *clusterstate.Note[json.RawMessage]) {
	if note.Report != nil {
		n.Changed()
	}
	select {
	case n.work <- func() { n.read(from, note) }:
	default:
	}
}

func (n *Notifier) read(from model.NodeID, note *clusterstate.Note[json.RawMessage]) {
	var ledgers map[string]ledger
	if len(note.Ledgers) > 0 {
		if err := json.Unmarshal(note.Ledgers, &ledgers); err != nil {
			n.cfg.Log.Error(err, "Failed to read another agent's note about notifications", "node", from)
			return
		}
	}
	n.peers.statuses.Put(from, note.Standing, time.Since(n.peers.started))
	for key, theirs := range ledgers {
		if l := n.lanes[key]; l != nil {
			l.told.merge(theirs)
		}
	}
}

// attachment returns this notifier's part of the notes: its status, and for each peer the ledgers that differ there.
func (n *Notifier) attachment(s *state.Snapshot, own clusterstate.SenderStatus, now time.Time) clusterstate.Attachment {
	attachment := clusterstate.Attachment{
		Status: own, NeedsReports: n.observing.Load(), Ledgers: map[model.NodeID]json.RawMessage{},
	}
	for i := range s.Peers {
		peer := &s.Peers[i]
		theirs, _ := n.peers.of(peer.ID, now)
		differing := map[string]ledger{}
		for key, l := range n.lanes {
			if digest, known := theirs.Digests[key]; known && digest != own.Digests[key] {
				differing[key] = l.told
			}
		}
		if len(differing) == 0 || peer.Silent {
			continue
		}
		encoded, err := json.Marshal(differing)
		if err != nil {
			n.cfg.Log.Error(err, "Failed to encode a note about notifications")
			continue
		}
		attachment.Ledgers[peer.ID] = encoded
	}
	return attachment
}
