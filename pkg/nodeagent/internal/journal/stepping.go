package journal

import (
	"context"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
)

// CopyInterval is how often WitnessStore.Run calls Renew.
const CopyInterval = copyInterval

// Codec converts between the journal's state and the content of its file.
type Codec interface {
	Encode(s *autonomy.State) ([]byte, error)
	Decode(raw []byte) (*autonomy.State, error)
}

// FileCodec is the encoding of the journal's file.
type FileCodec struct{}

// Encode implements Codec.
func (FileCodec) Encode(s *autonomy.State) ([]byte, error) { return encodeJournal(s) }

// Decode implements Codec.
func (FileCodec) Decode(raw []byte) (*autonomy.State, error) { return decodeJournal(raw) }

// Woken consumes a wake-up of Run. A simulation polls it, and calls Step instead of Run.
func (j *Journal) Woken() bool { return poll.Consume(j.wake) }

// Machine returns the autonomy machine, for inspection between two steps.
func (j *Journal) Machine() *autonomy.Machine { return j.loop.machine }

// Submit is Ask without the wait. reply is nil until the coordinator has answered. The caller calls withdraw when it stops waiting.
func (j *Journal) Submit(a autonomy.Ask) (reply func() *autonomy.Reply, withdraw func()) {
	w := j.enqueue(a)
	reply = func() *autonomy.Reply {
		if len(w.reply) == 0 {
			return nil
		}
		answer := j.await(context.Background(), a.ID, &waiter{reply: w.reply})
		return &answer.Reply
	}
	withdraw = func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		j.await(ended, a.ID, &waiter{})
	}
	return reply, withdraw
}

// Woken consumes a wake-up of Run. A simulation polls it, and calls PutJournal and Renew instead of Run.
func (ws *WitnessStore) Woken() bool { return poll.Consume(ws.wake) }

// PutJournal is what Run does after a wake-up.
func (ws *WitnessStore) PutJournal(ctx context.Context) error { return ws.putJournal(ctx) }

// Renew is what Run does every CopyInterval.
func (ws *WitnessStore) Renew(ctx context.Context) error { return ws.renew(ctx) }
