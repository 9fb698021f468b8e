package clusterstate

import (
	"context"
	"encoding/json"
	"hash/crc32"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// ExchangeChannel is the mesh channel of notes. Released agents expect the reports and the notifier's state in one
// message on this channel, so the exchange carries the notifier's part too.
const ExchangeChannel = "alerts"

const (
	// noteInterval is how often an unchanged note is repeated.
	noteInterval = 5 * time.Second
	// NoteLifetime is how long a peer's note counts as current.
	NoteLifetime = 12 * time.Second
)

// SenderStatus is what the sender of a note says about itself.
type SenderStatus struct {
	// Warm, Digests and Failing belong to the notifier.
	Warm    bool              `json:"warm,omitempty"`
	Digests map[string]uint64 `json:"digests,omitempty"`
	Failing map[string]bool   `json:"failing,omitempty"`
	// WantsReport says that the sender cannot rely on the statuses in the API server.
	WantsReport bool `json:"wantsReport,omitempty"`
	// HasReport is the serial number of the last report that the sender has from the note's recipient.
	HasReport uint64 `json:"hasReport,omitempty"`
}

// Note is a message between agents. It contains ledgers and a report only if the recipient lacks them. The exchange
// does not decode the ledgers, whose type L belongs to the notifier.
type Note[L any] struct {
	Standing SenderStatus     `json:"standing"`
	Ledgers  L                `json:"ledgers,omitempty"`
	Report   *autonomy.Report `json:"report,omitempty"`
}

// Attachment is the notifier's part of the notes.
type Attachment struct {
	Status SenderStatus
	// Ledgers are the encoded ledgers that each peer lacks.
	Ledgers map[model.NodeID]json.RawMessage
	// NeedsReports says that the notifier evaluates the cluster on this host.
	NeedsReports bool
}

// ExchangeConfig configures an Exchange.
type ExchangeConfig struct {
	Log logr.Logger
	// Report returns what this agent would write to the API server. Calls never overlap.
	Report func() *autonomy.Report
	Send   func(to model.NodeID, key string, data []byte)
	// OnNote is called with each note that arrives, and must not block.
	OnNote func(from model.NodeID, note *Note[json.RawMessage])
}

// Exchange collects the other members' reports while the statuses in the API server cannot be relied on, and sends
// this host's report to the peers that ask for it.
type Exchange struct {
	cfg     ExchangeConfig
	store   *Store
	pacer   *poll.Pacer
	work    chan func()
	changes atomic.Uint64
	// requestedUntil is the time until which RequestReports applies.
	requestedUntil atomic.Int64
	// reporting serialises the calls of cfg.Report.
	reporting sync.Mutex

	// Only Run changes these, under mu.
	mu      sync.Mutex
	heard   Received[SenderStatus]
	reports map[model.NodeID]*autonomy.Report

	// The rest belongs to Run.
	attachment Attachment
	attachedAt time.Duration
	sent       map[model.NodeID]sentNote
	// own is this host's report as of the change that ownAt counts.
	own   *autonomy.Report
	ownAt uint64
}

type sentNote struct {
	status SenderStatus
	report uint64
	at     time.Duration
}

// NewExchange returns an exchange that is subscribed to the store.
func (s *Store) NewExchange(cfg ExchangeConfig) *Exchange {
	e := &Exchange{
		cfg: cfg, store: s, pacer: poll.NewPacer(time.Second), work: make(chan func(), 128),
		heard: Received[SenderStatus]{}, reports: map[model.NodeID]*autonomy.Report{}, sent: map[model.NodeID]sentNote{},
	}
	s.Subscribe(Subscription{
		Host:   e.changed,
		Object: func(kube.Object) { e.changed() },
		API:    func(bool) { e.changed() },
	})
	return e
}

func (e *Exchange) changed() {
	e.changes.Add(1)
	e.pacer.Request()
}

// StatusesOutdated reports whether the statuses in the objects may be behind the members' own reports.
func (s *Store) StatusesOutdated(objects *apicache.Reader) bool {
	return objects.FromJournal || !s.cfg.Snapshot().ReachesAPI || s.CatchingUp()
}

// RequestReports makes the exchange collect reports for the next NoteLifetime, for a command on this host that needs them.
func (e *Exchange) RequestReports() {
	e.requestedUntil.Store(int64(e.store.cfg.Now() + NoteLifetime))
	e.pacer.Request()
}

// Reports returns the last report of each member of the view, and this host's own. unheard is a member whose report is
// missing or older than NoteLifetime, or 0.
func (e *Exchange) Reports(members *state.Snapshot) (reports map[model.NodeID]*autonomy.Report, unheard model.NodeID) {
	reports = map[model.NodeID]*autonomy.Report{members.Self.ID: e.report()}
	now := e.store.cfg.Now()

	e.mu.Lock()
	defer e.mu.Unlock()
	for _, member := range members.View.Members {
		if member.ID == members.Self.ID {
			continue
		}
		report := e.reports[member.ID]
		if report != nil {
			reports[member.ID] = report
		}
		if _, current := e.heard.Get(member.ID, now, NoteLifetime); report == nil || !current {
			unheard = member.ID
		}
	}
	return reports, unheard
}

func (e *Exchange) report() *autonomy.Report {
	e.reporting.Lock()
	defer e.reporting.Unlock()
	return e.cfg.Report()
}

// Attach replaces the notifier's part of the notes, and sends what is new. It never blocks. The notifier must repeat
// it: an attachment expires, so that the other hosts take over from a notifier that hangs.
func (e *Exchange) Attach(attachment Attachment) {
	e.queue(func() {
		e.attachment = attachment
		e.attachedAt = e.store.cfg.Now()
		e.step()
	})
}

// Receive takes a note of another agent. It never blocks.
func (e *Exchange) Receive(from model.NodeID, _ string, data []byte) {
	e.queue(func() { e.read(from, data) })
}

// queue drops work while Run is behind, because notes and attachments are repeated.
func (e *Exchange) queue(do func()) {
	select {
	case e.work <- do:
	default:
	}
}

// Run exchanges notes until ctx ends. It sleeps while no host needs any.
func (e *Exchange) Run(ctx context.Context) {
	e.pacer.Request()
	for {
		select {
		case <-ctx.Done():
			return
		case do := <-e.work:
			do()
		case <-e.pacer.Ticks():
			e.step()
		}
	}
}

func (e *Exchange) read(from model.NodeID, data []byte) {
	var note Note[json.RawMessage]
	if err := json.Unmarshal(data, &note); err != nil {
		e.cfg.Log.Error(err, "Failed to read another agent's note; ignoring it", "node", from)
		return
	}
	if note.Report != nil && note.Report.Agent == nil {
		note.Report = nil
	}

	e.mu.Lock()
	e.heard.Put(from, note.Standing, e.store.cfg.Now())
	if note.Report != nil {
		e.reports[from] = note.Report
	}
	e.mu.Unlock()

	e.pacer.Request()
	e.cfg.OnNote(from, &note)
}

// step sends the notes that are due, and requests the next step if any more may be.
func (e *Exchange) step() {
	objects, members, now := e.store.ObjectsOrStored(), e.store.cfg.Snapshot(), e.store.cfg.Now()
	if objects == nil || members.Settings == nil {
		e.pacer.Request() // the stored copy becomes usable without an event
		return
	}
	if now-e.attachedAt > NoteLifetime {
		e.attachment = Attachment{}
	}

	// Each host of a standalone cluster answers the command line during an outage.
	own := e.attachment.Status
	hasReader := e.attachment.NeedsReports || Standalone(objects) || now < time.Duration(e.requestedUntil.Load())
	own.WantsReport = members.Quorate() && hasReader && e.store.StatusesOutdated(objects)
	if len(own.Digests) == 0 && !own.WantsReport && !e.inProgress(now) {
		return
	}

	e.pacer.Request()
	for i := range members.Peers {
		peer := &members.Peers[i]
		if !own.WantsReport || peer.Silent {
			e.mu.Lock()
			delete(e.reports, peer.ID)
			e.mu.Unlock()
		}
		if !peer.Silent {
			e.send(peer.ID, own, now)
		}
	}
}

// Standalone reports whether the cluster runs its own API server, as a group.
func Standalone(objects *apicache.Reader) bool {
	g, _ := objects.Group(kube.Key{Namespace: v1alpha1.SystemNamespace, Name: snapshot.ControlPlaneGroup})
	return g != nil && snapshot.IsControlPlane(g)
}

// inProgress reports whether a peer waits for this host's report, or has yet to hear that its own is not needed.
func (e *Exchange) inProgress(now time.Duration) bool {
	for id := range e.heard {
		if peer, current := e.heard.Get(id, now, NoteLifetime); current && peer.WantsReport {
			return true
		}
	}
	return len(e.reports) > 0
}

// send sends a note if there is news for the peer, or if the peer has had none for noteInterval.
func (e *Exchange) send(to model.NodeID, own SenderStatus, now time.Duration) {
	note := Note[json.RawMessage]{Standing: own, Ledgers: e.attachment.Ledgers[to]}
	if theirs := e.reports[to]; theirs != nil {
		note.Standing.HasReport = theirs.Serial
	}
	var serial uint64
	if peer, current := e.heard.Get(to, now, NoteLifetime); current && peer.WantsReport {
		if report := e.ownReport(); report.Serial != peer.HasReport {
			note.Report = report
			serial = report.Serial
		}
	}

	last, sentBefore := e.sent[to]
	news := serial != 0 && serial != last.report || !reflect.DeepEqual(note.Standing, last.status)
	if sentBefore && !news && now-last.at < noteInterval {
		return
	}
	data, err := json.Marshal(note)
	if err != nil {
		e.cfg.Log.Error(err, "Failed to encode a note for another agent")
		return
	}
	e.cfg.Send(to, "", data)
	e.sent[to] = sentNote{status: note.Standing, report: serial, at: now}
}

// ownReport returns this host's report, with a serial number that depends only on its content and is never 0.
func (e *Exchange) ownReport() *autonomy.Report {
	if changes := e.changes.Load(); e.own == nil || changes != e.ownAt {
		e.own = e.report()
		e.ownAt = changes
		encoded, _ := json.Marshal(e.own) // send reports an error
		e.own.Serial = uint64(crc32.ChecksumIEEE(encoded)) + 1
	}
	return e.own
}
