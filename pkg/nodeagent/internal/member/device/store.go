// Package device uses an arbiter as a witness (R8j, R8l).
package device

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/witness"
	"github.com/quorate/quorate/pkg/witness/swap"
)

// Open returns a cluster's witness on an arbiter. It does not connect yet.
//
// Each interval has a document of its own, so a holder and its challengers always agree on how long the vote counts (R8k).
func Open(e arbiter.Endpoint, cluster uint64, interval time.Duration) (witness.Device, error) {
	client, err := arbiter.NewClient(e)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", witness.ErrRefused, err)
	}
	s := &store{client: client, url: e.URL, object: fmt.Sprintf("%016x-%d", cluster, interval), highest: map[uint64]uint64{}}
	return swap.New(s, cluster), nil
}

const envelopeFormat = 1

// envelope is the object that holds the witness's document.
type envelope struct {
	// ID is the witness's identity. Vote records name it, so a witness that starts again with a new one has no vote.
	ID uint64 `json:"id,string"`
	// Revision counts the writes under this identity.
	Revision uint64          `json:"revision"`
	Document json.RawMessage `json:"document"`
}

// store is a swap.Store. Its caller makes one call at a time.
type store struct {
	client *arbiter.Client
	url    string
	object string

	// last is what Read last returned, under the version lastVersion.
	last        envelope
	lastVersion swap.Version
	// highest has the highest revision seen of each identity.
	highest map[uint64]uint64
	// probed says that probeErr is final.
	probed   bool
	probeErr error

	// written are the states that this store has tried to write. untidy says that it has tried since it last tidied.
	written []swap.StateRef
	untidy  bool
	// tidying is held while states are deleted in the background.
	tidying sync.Mutex
}

func (s *store) Name() string { return "arbiter " + s.url }

func (s *store) Close() error {
	s.tidying.Lock()
	defer s.tidying.Unlock()
	s.client.Close()
	return nil
}

func (s *store) Read(ctx context.Context) (swap.Document, error) {
	var found envelope
	o, err := s.client.Get(ctx, s.object)
	switch {
	case err == nil:
		if found, err = decode(o.Data); err != nil {
			return swap.Document{}, fmt.Errorf("%w: object %s of %s: %w", witness.ErrGarbled, s.object, s.Name(), err)
		}
	case !errors.Is(err, arbiter.ErrNotFound):
		return swap.Document{}, translate(err)
	}
	if found.Revision < s.highest[found.ID] {
		// The arbiter was rolled back, and may have forgotten a vote record. Treating the document as absent makes this node's
		// next write replace its identity, which also keeps the nodes that have not noticed from counting its vote (R8l).
		found = envelope{}
	}
	s.note(found)
	s.lastVersion = swap.Version(o.ETag)
	return swap.Document{ID: found.ID, Version: s.lastVersion, Raw: found.Document}, nil
}

// note records the newest known envelope. An identity that has been replaced or lost is never accepted again.
func (s *store) note(e envelope) {
	if s.last.ID != 0 && s.last.ID != e.ID {
		s.highest[s.last.ID] = math.MaxUint64
	}
	s.highest[e.ID] = e.Revision
	s.last = e
}

func decode(raw []byte) (envelope, error) {
	var e envelope
	if err := fileformat.Unmarshal(raw, envelopeFormat, &e); err != nil {
		return envelope{}, err
	}
	if e.ID == 0 || e.Revision == 0 || len(e.Document) == 0 {
		return envelope{}, errors.New("it lacks an identity, a revision or a document")
	}
	return e, nil
}

func (s *store) Swap(ctx context.Context, old swap.Version, raw []byte, _ swap.Note) error {
	if old != s.lastVersion {
		return swap.ErrChanged
	}
	next := envelope{ID: s.last.ID, Revision: s.last.Revision + 1, Document: raw}
	if next.ID == 0 {
		if err := s.probe(ctx); err != nil {
			return err
		}
		next.ID = max(1, rand.Uint64())
	}
	data, err := fileformat.Marshal(envelopeFormat, next)
	if err != nil {
		return err
	}
	if err := s.client.Put(ctx, s.object, string(old), data); err != nil {
		return translate(err)
	}
	s.note(next)
	return nil
}

// probe tests the server with racing writers before it gets an identity, and with that a vote. A failure is final, because a
// faulty server would pass sooner or later by chance.
func (s *store) probe(ctx context.Context) error {
	if !s.probed {
		s.probeErr = s.client.Probe(ctx)
		s.probed = s.probeErr == nil || errors.Is(s.probeErr, arbiter.ErrNotAtomic)
	}
	return translate(s.probeErr)
}

// translate gives a client's error its name in pkg/witness.
func translate(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, arbiter.ErrChanged):
		return swap.ErrChanged
	case errors.Is(err, arbiter.ErrKey), errors.Is(err, arbiter.ErrFingerprint), errors.Is(err, arbiter.ErrNotAtomic):
		return fmt.Errorf("%w: %w", witness.ErrRefused, err)
	}
	return fmt.Errorf("%w: %w", witness.ErrUnreachable, err)
}
