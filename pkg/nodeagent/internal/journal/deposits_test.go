package journal

import (
	"bytes"
	"context"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/witness"
)

// holder is a node that holds a witness of some kind.
type holder state.WitnessSettings

func (h holder) Snapshot() *state.Snapshot {
	s := &state.Snapshot{Settings: &state.Settings{Witness: (*state.WitnessSettings)(&h)}}
	s.Witness.Holding = true
	return s
}

func (holder) SetState(context.Context, uint64) error                       { return nil }
func (holder) WitnessLoaded(context.Context, *autonomy.State, string) error { return nil }
func (holder) WitnessSaved(uint64, string)                                  {}
func (holder) RaiseFloor(string, model.Epoch) error                         { return nil }

func (h holder) take(t *testing.T, content witness.Content) (*WitnessStore, protocol.Witness) {
	t.Helper()
	ws := NewWitnessStore(WitnessConfig{Membership: h, Journal: h, Epochs: h})
	if err := ws.Read(t.Context(), &content); err != nil {
		t.Fatal(err)
	}
	return ws, ws.DepositOf("key", func() {})
}

func save(seq uint64, size int) *protocol.Deposit {
	return &protocol.Deposit{Head: protocol.Head{Version: protocol.Version{Seq: seq}}, Alone: true, Data: make([]byte, size)}
}

func TestDepositReachesTheNextHolder(t *testing.T) {
	journal, err := encodeKept(&autonomy.State{Pending: true, Copy: replica.Of(newObjects())})
	if err != nil {
		t.Fatal(err)
	}
	disk := holder{Device: "/dev/witness"}
	for name, c := range map[string]struct {
		holder     holder
		size, want int
	}{"disk": {disk, 1 << 20, 1 << 20}, "too large": {disk, 1400 << 10, 0}, "file share": {holder{Path: "/mnt"}, 10, 0}} {
		t.Run(name, func(t *testing.T) {
			ws, slot := c.holder.take(t, witness.Content{State: journal, StateVersion: 1})
			slot.Store(save(2, c.size))
			slot.Store(save(1, 1))
			raw, version := ws.State()
			slot.Store(save(3, 1))
			if d, _ := slot.Stored(); d != nil {
				t.Error("a deposit counts before it is saved")
			}
			ws.Saved(version)
			if d, _ := slot.Stored(); d == nil || d.Head.Version.Seq != 2 || !bytes.HasPrefix(raw, journal) {
				t.Fatal("the save must have the journal and the second deposit")
			}
			_, next := c.holder.take(t, witness.Content{State: raw, StateVersion: version})
			if d, _ := next.Stored(); d == nil || d.Head.Version.Seq != 2 || len(d.Data) != c.want {
				t.Errorf("the next holder must find the second deposit with %d bytes", c.want)
			}
			_, next = c.holder.take(t, witness.Content{State: raw, StateVersion: version + 1, StateLost: true})
			if d, _ := next.Stored(); d != nil {
				t.Error("the deposit of an older state counts")
			}
		})
	}
}

func TestFrozenDeposits(t *testing.T) {
	frozen.Each(t, "witness/deposits", func() ([]byte, error) {
		return deposits{"key": frozen.Filled[protocol.Deposit]()}.appendTo([]byte("state")), nil
	}, func(t *testing.T, s frozen.Sample) {
		t.Helper()
		rest, found, err := splitDeposits(s.Bytes)
		if err != nil || string(rest) != "state" || !bytes.Equal(found.appendTo(rest), s.Bytes) {
			t.Errorf("got %q, %v, %v", rest, found, err)
		}
		frozen.WantValues(t, s, depositsFile{found})
	})
}

func FuzzSplitDeposits(f *testing.F) {
	f.Add(deposits{"key": save(1, 3)}.appendTo([]byte("state")))
	f.Add([]byte("\xff\xff\xff\xff" + depositsMagic))
	f.Fuzz(func(t *testing.T, raw []byte) {
		rest, found, _ := splitDeposits(raw)
		if !bytes.HasPrefix(raw, rest) || !bytes.HasPrefix(found.appendTo(rest), rest) {
			t.Errorf("the state %q is not kept", rest)
		}
	})
}
