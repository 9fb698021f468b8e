package journal

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/witness"
)

// The deposits (O48) follow the cluster's state on the witness: JSON, its length in four bytes, and depositsMagic.
const (
	depositsMagic  = "\nquorate-deposits"
	depositsFormat = 1
)

// deposits are the saves of checkpoints and replication records, by a key of their resource. A map is never changed, only replaced.
type deposits map[string]*protocol.Deposit

type depositsFile struct {
	Deposits deposits `json:"deposits"`
}

// ledger is the part of a WitnessStore that holds the deposits.
type ledger struct {
	// read says that the witness was read. state is what it had besides the deposits, or nil if that must not be written again.
	read  bool
	state []byte
	// wanted are the deposits of the next save, saving those of the save of savingVersion, and stored those on the witness.
	wanted, saving, stored deposits
	savingVersion          uint64
}

// splitDeposits separates the content of the witness. Deposits that cannot be read count as none, which only makes a node wait.
func splitDeposits(raw []byte) (state []byte, found deposits, err error) {
	rest, present := bytes.CutSuffix(raw, []byte(depositsMagic))
	if !present || len(rest) < 4 {
		return raw, nil, nil
	}
	end := len(rest) - 4
	start := int64(end) - int64(binary.BigEndian.Uint32(rest[end:]))
	if start < 0 {
		return raw, nil, errors.New("their length is wrong")
	}
	var file depositsFile
	if err := fileformat.Unmarshal(rest[start:end], depositsFormat, &file); err != nil {
		return rest[:start], nil, err
	}
	maps.DeleteFunc(file.Deposits, func(_ string, d *protocol.Deposit) bool { return d == nil })
	return rest[:start], file.Deposits, nil
}

// appendTo adds as much of the deposits as fits: it leaves out the largest contents first, and at worst everything.
func (d deposits) appendTo(state []byte) []byte {
	fitting := maps.Clone(d)
	bySize := slices.SortedFunc(maps.Keys(d), func(a, b string) int { return cmp.Or(len(d[b].Data)-len(d[a].Data), cmp.Compare(a, b)) })
	for i := 0; len(d) > 0; i++ {
		encoded, err := fileformat.Marshal(depositsFormat, depositsFile{fitting})
		raw := slices.Concat(state, encoded, binary.BigEndian.AppendUint32(nil, uint32(len(encoded))), []byte(depositsMagic))
		if err == nil && len(raw) <= witness.MaxState {
			return raw
		}
		if i == len(d) || d[bySize[i]].Data == nil {
			break
		}
		fitting[bySize[i]] = withoutContent(d[bySize[i]])
	}
	return state
}

func withoutContent(d *protocol.Deposit) *protocol.Deposit {
	return &protocol.Deposit{Head: d.Head, Record: d.Record, Alone: d.Alone}
}

// DepositOf returns the witness as one checkpoint or replication record sees it. onChange is called when Stored may have a new result,
// and must not block.
func (ws *WitnessStore) DepositOf(key string, onChange func()) protocol.Witness {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.depositors[key] = onChange
	return depositSlot{ws, key}
}

// wakeDepositors needs mu.
func (ws *WitnessStore) wakeDepositors() {
	for _, wake := range ws.depositors {
		wake()
	}
}

type depositSlot struct {
	ws  *WitnessStore
	key string
}

func (s depositSlot) Stored() (*protocol.Deposit, bool) {
	holding := s.ws.cfg.Membership.Snapshot().Witness.Holding
	s.ws.mu.Lock()
	defer s.ws.mu.Unlock()
	if !holding || !s.ws.ledger.read {
		return nil, false
	}
	return s.ws.ledger.stored[s.key], true
}

func (s depositSlot) Store(d *protocol.Deposit) {
	ws := s.ws
	settings := ws.cfg.Membership.Snapshot().Settings
	onDisk := settings != nil && settings.Witness != nil && settings.Witness.Device != ""
	if d != nil && (!onDisk || len(d.Data) > witness.MaxState) {
		d = withoutContent(d) // the files may hold secrets, which do not belong on an outside server
	}
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if !replaces(d, ws.ledger.wanted[s.key]) {
		return
	}
	wanted := deposits{}
	maps.Copy(wanted, ws.ledger.wanted)
	wanted[s.key] = d
	if d == nil {
		delete(wanted, s.key)
	}
	ws.ledger.wanted = wanted
	ws.version = ws.next()
	select {
	case ws.deposited <- struct{}{}:
	default:
	}
}

func replaces(next, current *protocol.Deposit) bool {
	if next == nil || current == nil {
		return next != current
	}
	same := next.Head == current.Head && next.Record == current.Record && next.Alone == current.Alone
	return !same && next.Head.Version.Compare(current.Head.Version) >= 0
}

// putDeposits has changed deposits saved. Without a state to save them with, they wait for the next copy or journal.
func (ws *WitnessStore) putDeposits(ctx context.Context) error {
	ws.mu.Lock()
	version := ws.version
	hasState := ws.raw != nil || len(ws.ledger.state) > 0
	ws.mu.Unlock()
	if !hasState {
		return nil
	}
	return ws.cfg.Membership.SetState(ctx, version)
}
