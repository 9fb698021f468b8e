package journal

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/witness"
)

// copyInterval is how often the holder of the witness looks whether the cluster's state has changed since it was saved there.
const copyInterval = 2 * time.Second

// viewInVersion makes versions of a later view higher than all of an earlier one.
const viewInVersion = 24

// afterRead is how far versions leap when the witness is taken: above all that a holder before may have made in the same view and not have
// on the witness yet.
const afterRead = 1 << 12

// WitnessMembership is the part of the membership loop that saves content on the witness.
type WitnessMembership interface {
	Snapshot() *state.Snapshot
	// SetState announces a newer version to save.
	SetState(ctx context.Context, version uint64) error
}

// WitnessJournal is the part of a Journal that learns what is on the witness.
type WitnessJournal interface {
	WitnessLoaded(ctx context.Context, loaded *autonomy.State, unread string) error
	WitnessSaved(serial uint64, refused string)
}

// WitnessConfig holds every input of a WitnessStore.
type WitnessConfig struct {
	Log     logr.Logger
	Cluster string
	Clock   Clock
	// Objects returns the cluster's objects, or nil if none are known yet.
	Objects    func() *apicache.Reader
	Membership WitnessMembership
	Epochs     Epochs
	Journal    WitnessJournal
}

// WitnessStore prepares what the next holder of the witness must know: the cluster's state, and the journal while this node uses
// one. When this node takes the witness, it adopts the previous holder's epochs (O7) and journal (J9).
type WitnessStore struct {
	cfg             WitnessConfig
	wake, deposited chan struct{}

	mu sync.Mutex
	// asked is the journal's that is to be encoded; nil for none.
	asked *autonomy.Keep
	// raw is what the next save writes, serial the journal's number of it, 0 for a mere copy; refused says why it stands for another.
	raw     []byte
	version uint64
	serial  uint64
	refused string
	// journal says that a journal is there or on its way, which no mere copy may replace.
	journal    bool
	depositors map[string]func()
	// rawVersion is the first version with raw, and readVersion the one after the last Read. Deposits raise the version further.
	rawVersion, readVersion uint64
	ledger                  ledger
}

// NewWitnessStore returns a store with no content.
func NewWitnessStore(cfg WitnessConfig) *WitnessStore {
	return &WitnessStore{cfg: cfg, wake: make(chan struct{}, 1), deposited: make(chan struct{}, 1), depositors: map[string]func(){}}
}

// State returns the content and version for the next save.
func (ws *WitnessStore) State() ([]byte, uint64) {
	ws.mu.Lock()
	raw, version, wanted := ws.raw, ws.version, ws.ledger.wanted
	if raw == nil && version > ws.readVersion {
		raw = ws.ledger.state
	}
	ws.ledger.saving, ws.ledger.savingVersion = wanted, version
	ws.mu.Unlock()
	if len(raw) == 0 {
		return nil, version
	}
	return wanted.appendTo(raw), version
}

// Saved notes that a version is on the witness.
func (ws *WitnessStore) Saved(version uint64) {
	ws.mu.Lock()
	serial, refused := ws.serial, ws.refused
	if version < ws.rawVersion {
		serial = 0
	}
	if version == ws.ledger.savingVersion {
		ws.ledger.stored = ws.ledger.saving
		ws.wakeDepositors()
	}
	ws.mu.Unlock()
	if serial != 0 {
		ws.cfg.Journal.WitnessSaved(serial, refused)
	}
}

// Read adopts what the previous holder wrote: it raises this node's epoch floors and hands any journal to this node's own.
// It returns when both are done.
func (ws *WitnessStore) Read(ctx context.Context, content *witness.Content) error {
	raw, found, err := splitDeposits(content.State)
	if err != nil {
		ws.cfg.Log.Error(err, "Failed to decode the checkpoints on the witness; ignoring them")
	}
	state, unread := ws.decode(&witness.Content{State: raw, StateVersion: content.StateVersion, StateLost: content.StateLost})
	ws.mu.Lock()
	ws.ledger = ledger{read: true}
	if unread == "" { // an older state has outdated deposits
		ws.ledger = ledger{read: true, state: raw, wanted: found, stored: found}
	}
	// What was made before is older than what was read.
	ws.asked, ws.raw, ws.serial, ws.version = nil, nil, 0, max(ws.version, content.StateVersion)+afterRead
	ws.readVersion = ws.version
	ws.wakeDepositors()
	ws.journal = unread != "" || state != nil && state.Pending
	ws.mu.Unlock()
	return ws.cfg.Journal.WitnessLoaded(ctx, state, unread)
}

func (ws *WitnessStore) decode(content *witness.Content) (state *autonomy.State, unread string) {
	if content.StateLost {
		unread = "the newest state on the witness is corrupt"
	}
	if len(content.State) == 0 {
		return nil, unread
	}
	state, known, err := decodeKept(content.State)
	if err != nil {
		ws.cfg.Log.Error(err, "Failed to decode the cluster's state on the witness; ignoring it")
		return nil, err.Error()
	}
	epochs := known.Epochs()
	for uid, epoch := range epochs {
		if err := ws.cfg.Epochs.RaiseFloor(uid, epoch); err != nil {
			ws.cfg.Log.Error(err, "Failed to store an epoch read from the witness", "group", uid, "epoch", epoch)
		}
	}
	ws.cfg.Log.Info("Read the cluster's state from the witness", "version", content.StateVersion, "groups", len(epochs),
		"journal", state != nil && state.Pending)
	return state, unread
}

// Keep queues the journal's state to be saved on the witness.
func (ws *WitnessStore) Keep(k *autonomy.Keep) {
	ws.mu.Lock()
	ws.asked, ws.journal = k, true
	ws.mu.Unlock()
	select {
	case ws.wake <- struct{}{}:
	default:
	}
}

// Run keeps the content for the witness up to date until ctx ends.
func (ws *WitnessStore) Run(ctx context.Context) {
	ticks := ws.cfg.Clock.Tick(copyInterval)
	said := ""
	for {
		var err error
		select {
		case <-ctx.Done():
			return
		case <-ws.wake:
			err = ws.putJournal(ctx)
		case <-ws.deposited:
			err = ws.putDeposits(ctx)
		case <-ticks:
			err = ws.renew(ctx)
		}
		if err != nil && err.Error() != said {
			said = err.Error()
			ws.cfg.Log.Error(err, "Failed to update the cluster's state on the witness")
		}
	}
}

// putJournal encodes what the journal has asked for, and has it saved. One that does not fit is stood for by the word that there is one.
func (ws *WitnessStore) putJournal(ctx context.Context) error {
	ws.mu.Lock()
	k := ws.asked
	ws.mu.Unlock()
	if k == nil {
		return nil
	}
	raw, err := encodeKept(k.State)
	refused := ""
	if errors.Is(err, errTooLargeForWitness) {
		refused = err.Error()
		ws.cfg.Log.Error(err, "The journal is too large for the witness; decisions that need its vote are suspended")
		raw, err = encodeKept(standsFor(k.State))
	}
	if err != nil {
		return err
	}
	ws.mu.Lock()
	if ws.asked != k {
		ws.mu.Unlock()
		return nil // overtaken; there is another wake-up
	}
	version := ws.next()
	ws.rawVersion = version
	ws.raw, ws.version, ws.serial, ws.refused, ws.journal = raw, version, k.Serial, refused, k.State.Pending
	ws.mu.Unlock()
	return ws.cfg.Membership.SetState(ctx, version)
}

// standsFor takes the place of a state that does not fit.
func standsFor(s *autonomy.State) *autonomy.State {
	if s.Pending {
		return autonomy.Unkept()
	}
	return &autonomy.State{Copy: &replica.Copy{}}
}

// next is a version above all that are known; those of a later view are higher than all of an earlier one. The caller holds mu.
func (ws *WitnessStore) next() uint64 {
	s, view := ws.cfg.Membership.Snapshot(), uint64(0)
	if s.View != nil {
		view = s.View.ID.Number
	}
	return max(view<<viewInVersion, ws.version, s.Witness.State) + 1
}

// renew looks whether the cluster's state has changed.
func (ws *WitnessStore) renew(ctx context.Context) error {
	s, w := ws.cfg.Membership.Snapshot(), ws.cfg.Objects()
	if !s.Witness.Holding || s.View == nil || w == nil || w.FromJournal {
		return nil
	}
	objects, err := apicache.Objects(w, ws.cfg.Cluster)
	if err != nil || objects.Cluster == nil {
		return err
	}
	raw, err := encodeCopy(objects, s.Settings != nil && s.Settings.Autonomy)
	if err != nil {
		return err
	}
	ws.mu.Lock()
	same := ws.journal || bytes.Equal(raw, ws.raw) && ws.version >= s.Witness.State
	if !same {
		ws.raw, ws.version, ws.serial = raw, ws.next(), 0
	}
	version := ws.version
	ws.mu.Unlock()
	if same {
		return nil
	}
	return ws.cfg.Membership.SetState(ctx, version)
}

// encodeCopy makes a copy for the witness: all of it where it may be decided from, if that fits, else what tells the epochs.
func encodeCopy(o *snapshot.Objects, decides bool) ([]byte, error) {
	if decides {
		if raw, err := encodeKept(&autonomy.State{Copy: replica.Of(o)}); err == nil {
			return raw, nil
		}
	}
	return replica.Encode(o, witness.MaxState)
}
