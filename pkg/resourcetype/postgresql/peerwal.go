package postgresql

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/pages"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// walChunk is how much WAL one answer carries. It divides every segment size.
const walChunk = 256 << 10

// errNoWAL says that a peer has answered, and has no intact copy of the WAL.
var errNoWAL = errors.New("its copy of that WAL is missing or damaged")

// walOperation is what a walRequest asks for.
type walOperation string

const (
	// walPosition asks how far the peer's WAL goes.
	walPosition walOperation = "position"
	// walVerify asks for the end of the valid records between From and To, and walRead for the first chunk of them.
	walVerify walOperation = "verify"
	walRead   walOperation = "read"
	// walArchive asks a primary to archive all commits so far.
	walArchive walOperation = "archive"
	// walCompare asks a primary whether its WAL contradicts Tail.
	walCompare walOperation = "compare"
	// walLayout and walPages ask about the files that are not WAL.
	walLayout walOperation = "layout"
	walPages  walOperation = "pages"
)

// walRequest is a question about the WAL of another instance, in any role. Older agents refuse it as an unknown request.
type walRequest struct {
	Operation walOperation  `json:"operation"`
	From      timeline.LSN  `json:"from,omitempty"`
	To        lineage.Point `json:"to,omitzero"`
	// Tail is the end of the caller's WAL. With it, walPosition also answers Tail, Conflict and Condition.
	Tail    walTail        `json:"tail,omitzero"`
	Extents []pages.Extent `json:"extents,omitempty"`
}

// walAnswer is the answer to a walRequest. That of an instance without usable data is empty.
type walAnswer struct {
	SystemID string           `json:"systemID,omitempty"`
	Position lineage.Position `json:"position,omitzero"`
	Timeline uint32           `json:"timeline,omitempty"`
	Primary  bool             `json:"primary,omitempty"`
	Archived lineage.Point    `json:"archived,omitzero"`
	Verified timeline.LSN     `json:"verified,omitempty"`
	Data     []byte           `json:"data,omitempty"`

	Tail      walTail           `json:"tail,omitzero"`
	Conflict  bool              `json:"conflict,omitempty"`
	Condition lineage.Condition `json:"condition,omitzero"`
	Layout    layout            `json:"layout,omitzero"`
	Pages     []pages.Map       `json:"pages,omitempty"`
}

func askWAL(ctx context.Context, goal *resourcetype.Goal, node string, request walRequest) (answer walAnswer, err error) {
	raw, err := json.Marshal(request)
	if err != nil {
		return answer, err
	}
	if raw, err = goal.Call(ctx, node, raw); err != nil {
		return answer, err
	}
	return answer, json.Unmarshal(raw, &answer)
}

func (t *Type) serveWAL(ctx context.Context, inst *resourcetype.Instance, stateDir string, raw []byte) ([]byte, error) {
	var request walRequest
	if err := json.Unmarshal(raw, &request); err != nil {
		return nil, fmt.Errorf("unknown request %.32q", raw)
	}
	s, err := newServer(inst)
	if err != nil {
		return nil, err
	}
	var answer walAnswer
	if w := s.openUsableWAL(); w != nil {
		defer w.close()
		m := t.memoryOf(inst)
		m.ledger.load(s, stateDir)
		if answer, err = s.answerWAL(ctx, w, m, request); err != nil {
			return nil, err
		}
	}
	return json.Marshal(answer)
}

// openUsableWAL returns nil unless the data belongs to the resource and has readable WAL.
func (s *server) openUsableWAL() *walFiles {
	kind, _ := s.identify()
	if kind != dataUsable && kind != dataRewound || exists(s.workPath(rewindingMark)) || s.displaced() {
		return nil
	}
	w, _ := s.openWAL()
	return w
}

func (s *server) answerWAL(ctx context.Context, w *walFiles, m *memory, request walRequest) (answer walAnswer, err error) {
	to, book := timeline.LSN(request.To.Offset), &m.notes
	switch request.Operation {
	case walPosition:
		answer.SystemID, err = systemID(s.spec.DataDirectory)
		answer.Position = w.history.Position(w.end(s.reached(book)).End)
		answer.Timeline = w.history.Timeline
		answer.Primary = s.state.Password != "" && s.checkPrimary() == nil
		answer.Archived = book.read(s).Archived
		if request.Tail != (walTail{}) {
			own := m.describeCopy(s, w, timeline.LSN(answer.Position.End))
			answer.Tail, answer.Condition = w.tail(own.Position), own.Condition()
			answer.Conflict = w.contradicts(own, request.Tail)
		}
	case walCompare:
		answer.Conflict = w.contradicts(lineage.Copy{Position: w.history.Position(timeline.Forever)}, request.Tail)
	case walLayout:
		answer.Layout = s.describeLayout(ctx)
	case walPages:
		answer.Pages, err = s.readPages(request.Extents)
	case walVerify, walRead:
		if request.From >= to || !w.history.Position(timeline.Forever).Has(request.To) {
			break
		}
		if request.Operation == walVerify {
			answer.Verified = w.scan(request.From, to).End
			break
		}
		length := min(to-request.From, walChunk-request.From%walChunk)
		answer.Data = w.read(make([]byte, length), request.From, w.history.Timeline)
	case walArchive:
		err = s.completeArchive(ctx, w, book)
	default:
		err = fmt.Errorf("unknown request %.32q", request.Operation)
	}
	return answer, err
}

// reached returns how far the server is known to have come. One that has exited must read its WAL again from the last checkpoint.
func (s *server) reached(book *notebook) timeline.LSN {
	if !s.running() {
		return 0
	}
	return timeline.LSN(book.reached.Load())
}

// fetchWAL copies a part of this node's own history from a peer. The peer first checks its records, so valid WAL is overwritten only
// with the same bytes.
func (s *server) fetchWAL(ctx context.Context, goal *resourcetype.Goal, w *walFiles, node string, from, to timeline.LSN) error {
	checked, err := askWAL(ctx, goal, node, walRequest{Operation: walVerify, From: from, To: w.history.Position(to).Tip()})
	if err != nil {
		return err
	}
	if checked.Verified < to {
		return errNoWAL
	}
	end := w.history.Position(checked.Verified).Tip()
	keptSegment := ""
	for at := from; at < checked.Verified; {
		chunk, err := askWAL(ctx, goal, node, walRequest{Operation: walRead, From: at, To: end})
		if err != nil {
			return err
		}
		if len(chunk.Data) == 0 {
			return errNoWAL
		}
		if name := w.history.SegmentAt(at, w.segmentSize); name != keptSegment && w.wouldErase(chunk.Data, at) {
			path := filepath.Join(kept.Resolve(filepath.Join(s.spec.DataDirectory, walDir)), name)
			request := kept.Request{Paths: []string{path}, Reason: "before WAL was copied from " + node}
			if _, err := s.keptStore(goal).Copy(ctx, request); err != nil {
				return err
			}
			keptSegment = name
		}
		if err := w.write(chunk.Data, at); err != nil {
			return err
		}
		at += timeline.LSN(len(chunk.Data))
	}
	s.inst.Log.Info("Copied WAL from another instance", "node", node, "from", from.String(), "to", to.String())
	return durable.SyncDir(filepath.Join(s.spec.DataDirectory, walDir))
}

// repairWAL makes the WAL readable from the start of a segment up to end, with the help of any peer. It returns errNoWAL only if all
// peers have answered.
func (s *server) repairWAL(ctx context.Context, goal *resourcetype.Goal, w *walFiles, start, end timeline.LSN) error {
	readable := w.scan(start, end).End
	if readable >= end {
		return nil
	}
	result := errNoWAL
	for _, peer := range goal.Peers {
		if peer.Name == s.inst.NodeName {
			continue
		}
		err := s.fetchWAL(ctx, goal, w, peer.Name, readable, end)
		if err == nil {
			return nil
		}
		if !errors.Is(err, errNoWAL) {
			result = err
		}
	}
	return result
}
