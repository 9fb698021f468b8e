package journal

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/witness"
)

// partJournalWitness is the part of the problem that the witness does not keep the journal.
const partJournalWitness = "JournalWitness"

// maxKeptPlain bounds what a witness keeps, after decompression: some forty times what it takes compressed.
const maxKeptPlain = 64 << 20

// errTooLargeForWitness says that a state does not fit the witness.
var errTooLargeForWitness = errors.New("the journal is too large for the witness")

// encodeKept makes what the witness keeps of a state: the content of the journal's file.
func encodeKept(s *autonomy.State) ([]byte, error) {
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.DefaultCompression)
	if err != nil {
		return nil, fmt.Errorf("encoding the journal: %w", err)
	}
	plain := &counter{to: z}
	stored := storedState{Format: journalFormat, Pending: s.Pending, Lost: s.Lost, Copy: s.Copy, Journal: s.Journal}
	if err := errors.Join(json.NewEncoder(plain).Encode(&stored), z.Close()); err != nil {
		return nil, fmt.Errorf("encoding the journal: %w", err)
	}
	if b.Len() > witness.MaxState || plain.bytes > maxKeptPlain {
		return nil, fmt.Errorf("%w: %d entries and the copy of the cluster's state make %d bytes, %d without compression; it takes %d and %d",
			errTooLargeForWitness, len(s.Journal), b.Len(), plain.bytes, witness.MaxState, maxKeptPlain)
	}
	return b.Bytes(), nil
}

// counter counts what is written.
type counter struct {
	to    io.Writer
	bytes int
}

func (c *counter) Write(p []byte) (int, error) {
	c.bytes += len(p)
	return c.to.Write(p)
}

// decodeKept reads what the witness keeps. The state is nil when it is one that only tells epochs: an agent writes that where nobody
// decides without the API server. epochs is never nil when err is.
func decodeKept(raw []byte) (state *autonomy.State, epochs *replica.Copy, err error) {
	s, err := decodeState(raw, maxKeptPlain)
	if err != nil {
		return nil, nil, err
	}
	if s.Copy != nil || s.Pending {
		if epochs = s.Copy; epochs == nil {
			epochs = &replica.Copy{}
		}
		return s, epochs, nil
	}
	epochs, err = replica.Decode(raw)
	return nil, epochs, err
}

// load is the state read from the witness, queued for the journal's loop.
type load struct {
	state  *autonomy.State
	unread string
	done   chan struct{}
}

// WitnessLoaded passes in the state read from the witness, before the witness's vote counts. When it returns nil, this node
// has adopted that state and its heartbeats announce it, so every node that counts the vote knows about the journal (J9).
func (j *Journal) WitnessLoaded(ctx context.Context, state *autonomy.State, unread string) error {
	select {
	case <-j.BeginLoad(state, unread):
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the journal on the witness has not been adopted yet: %w", context.Cause(ctx))
	}
}

// BeginLoad is WitnessLoaded without the wait. The channel is closed when the state has been adopted.
func (j *Journal) BeginLoad(state *autonomy.State, unread string) <-chan struct{} {
	l := &load{state: state, unread: unread, done: make(chan struct{})}
	j.inbox.mu.Lock()
	j.inbox.load = l
	j.inbox.mu.Unlock()
	j.WakeUp()
	return l.done
}

// WitnessSaved notes that a state is on the witness. A non-empty refused says why a placeholder was saved instead.
func (j *Journal) WitnessSaved(serial uint64, refused string) {
	j.inbox.mu.Lock()
	j.inbox.arrived = &arrival{serial: serial, refused: refused}
	j.inbox.mu.Unlock()
	j.WakeUp()
}

// arrival notes that a state has been saved on the witness.
type arrival struct {
	serial  uint64
	refused string
}

// takeWitness takes what has come from the witness since the last step.
func (j *Journal) takeWitness() (l *load, a *arrival) {
	j.inbox.mu.Lock()
	defer j.inbox.mu.Unlock()
	l, a, j.inbox.load, j.inbox.arrived = j.inbox.load, j.inbox.arrived, nil, nil
	return l, a
}

// fromWitness hands the machine what has come from the witness since the last step. The snapshot has been handed in before.
func (j *Journal) fromWitness(l *load, a *arrival) {
	if l != nil {
		j.loop.machine.WitnessRead(j.cfg.Clock.Now(), l.state, l.unread)
		j.loop.loading = l
	}
	if a != nil {
		j.loop.machine.Kept(j.cfg.Clock.Now(), a.serial, a.refused)
	}
	if !j.loop.machine.Pending() {
		j.endLoad() // there is nothing that the heartbeats have to say
	}
}

// endLoad lets the load of the witness end.
func (j *Journal) endLoad() {
	if j.loop.loading != nil {
		close(j.loop.loading.done)
		j.loop.loading = nil
	}
}

// tellWitness says what the witness does not do for the journal.
func (j *Journal) tellWitness() {
	trouble := j.loop.machine.WitnessTrouble()
	if trouble == "" {
		j.cfg.Problems.Set(partJournalWitness, nil)
		return
	}
	j.cfg.Problems.Set(partJournalWitness, []v1alpha1.AgentProblem{{
		Reason: problemJournal, Object: "witness", Message: "decisions without the API server that need the witness's vote are suspended: " + trouble,
	}})
}
