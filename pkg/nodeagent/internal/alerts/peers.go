package alerts

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Channel is the name of the agents' channel for notes.
const Channel = "alerts"

const (
	noteInterval = 5 * time.Second
	// noteLifetime is how long the others rely on a host that they no longer hear. Then they send in its place.
	noteLifetime = 12 * time.Second
	// warmUp is how long a host that has just joined leaves the sending to the others, until it has their ledgers.
	// It is longer than recoveryDelay, so that the sender does not change while it reports that host's return.
	warmUp = 20 * time.Second
)

// standing is what a host says about itself.
type standing struct {
	Warm bool `json:"warm,omitempty"`
	// Digests are those of its ledgers, and Failing the receivers that it cannot reach. Both are by the key of a lane.
	Digests map[string]uint64 `json:"digests,omitempty"`
	Failing map[string]bool   `json:"failing,omitempty"`
	// WantsReport says that it cannot read the others' statuses from the API server.
	WantsReport bool `json:"wantsReport,omitempty"`
	// HasReport is the serial number of the last report that it has from the note's recipient.
	HasReport uint64 `json:"hasReport,omitempty"`
}

// note is a message between agents. It has ledgers and a report only if the recipient lacks them.
type note struct {
	Standing standing          `json:"standing"`
	Ledgers  map[string]ledger `json:"ledgers,omitempty"`
	Report   *autonomy.Report  `json:"report,omitempty"`
}

type peer struct {
	standing
	heard  time.Time
	report *autonomy.Report
	// told is this host's standing as last sent, and toldReport the serial number of its report.
	told       standing
	toldReport uint64
	toldAt     time.Time
}

type peers map[model.NodeID]*peer

func (p peers) of(id model.NodeID) *peer {
	if p[id] == nil {
		p[id] = &peer{}
	}
	return p[id]
}

func (p peers) reports(s *state.Snapshot) map[model.NodeID]*autonomy.Report {
	reports := map[model.NodeID]*autonomy.Report{}
	for id, other := range p {
		if other.report != nil && s.View.Has(id) {
			reports[id] = other.report
		}
	}
	return reports
}

// place returns how many hosts come before this one as the sender for a receiver. Hosts that cannot hear each other
// both get 0: a message may be sent twice, but is not lost.
func (p peers) place(s *state.Snapshot, own *standing, lane string, now time.Time) int {
	order := func(id model.NodeID, st *standing) []int {
		last := func(is bool) int { return slices.Index([]bool{false, true}, is) }
		return []int{last(st.Failing[lane]), last(!st.Warm), last(!reachesAPI(s, id)), int(id)}
	}
	before := 0
	for _, status := range s.Peers {
		other := p.of(status.ID)
		_, knowsReceiver := other.Digests[lane]
		together := !status.Silent && (!quorate(s) || s.View.Has(status.ID))
		available := together && knowsReceiver && now.Sub(other.heard) < noteLifetime
		if available && slices.Compare(order(status.ID, &other.standing), order(s.Self.ID, own)) < 0 {
			before++
		}
	}
	return before
}

// Receive takes a note of another agent. It never blocks; a dropped note is repeated.
func (n *Notifier) Receive(from model.NodeID, _ string, data []byte) {
	select {
	case n.work <- func() { n.read(from, data) }:
	default:
	}
}

func (n *Notifier) read(from model.NodeID, data []byte) {
	var in note
	if err := json.Unmarshal(data, &in); err != nil {
		n.cfg.Log.Error(err, "Failed to read another agent's note about notifications", "node", from)
		return
	}
	other := n.peers.of(from)
	other.standing = in.Standing
	other.heard = time.Now()
	if in.Report != nil && in.Report.Agent != nil {
		other.report = in.Report
		n.Changed()
	}
	for key, theirs := range in.Ledgers {
		if l := n.lanes[key]; l != nil {
			l.told.merge(theirs)
		}
	}
}

// gossip sends a note to each peer for which there is news, or which has had none for a while.
func (n *Notifier) gossip(s *state.Snapshot, own standing, now time.Time) {
	for _, status := range s.Peers {
		other := n.peers.of(status.ID)
		if !own.WantsReport || status.Silent {
			other.report = nil
		}
		if status.Silent {
			continue
		}
		out := n.noteFor(other, own, now)
		newReport := out.Report != nil && out.Report.Serial != other.toldReport
		if !newReport && reflect.DeepEqual(out.Standing, other.told) && now.Sub(other.toldAt) < noteInterval {
			continue
		}
		data, err := json.Marshal(out)
		if err != nil {
			n.cfg.Log.Error(err, "Failed to encode a note about notifications")
			continue
		}
		n.cfg.Send(status.ID, "", data)
		other.told = out.Standing
		other.toldAt = now
		other.toldReport = cmp.Or(out.Report, &autonomy.Report{}).Serial
	}
}

func (n *Notifier) noteFor(other *peer, own standing, now time.Time) note {
	out := note{Standing: own, Ledgers: map[string]ledger{}}
	if other.report != nil {
		out.Standing.HasReport = other.report.Serial
	}
	for key, l := range n.lanes {
		if digest, known := other.Digests[key]; known && digest != own.Digests[key] {
			out.Ledgers[key] = l.told
		}
	}
	if !other.WantsReport || now.Sub(other.heard) > noteLifetime {
		return out
	}
	if changes := n.changes.Load(); n.report == nil || changes != n.reported {
		report := n.cfg.Report()
		encoded, _ := json.Marshal(report) // gossip reports an error
		report.Serial = uint64(crc32.ChecksumIEEE(encoded)) + 1
		n.report = report
		n.reported = changes
	}
	if n.report.Serial != other.HasReport {
		out.Report = n.report
	}
	return out
}
