package postgresql

import (
	"context"
	"encoding/binary"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

// requestNewSlot asks the primary's agent to replace the caller's replication slot.
const requestNewSlot = "new-slot"

// checkpointerLingers reports whether the shutdown checkpoint is complete although the checkpointer runs. From version 18 it exits
// only after the WAL senders and the archiver.
func (s *server) checkpointerLingers() bool {
	const stateAt, shutDown = 16, 1 // ControlFileData.state and DB_SHUTDOWNED
	if s.spec.Version < 18 {
		return false
	}
	raw, _ := s.readData(controlFile)
	return len(raw) >= stateAt+4 && binary.NativeEndian.Uint32(raw[stateAt:]) == shutDown
}

// askForNewSlot precedes a full copy. The copy's own checkpoint may invalidate an old slot, and from version 18 the copy then fails.
func (j *copyJob) askForNewSlot(ctx context.Context) {
	if j.spec.Version >= 18 {
		_, _ = j.goal.Call(ctx, j.src.upstream.Node, []byte(requestNewSlot)) // the old slot may do, and a failed copy is repeated
	}
}

// replaceSlot runs a checkpoint first, because a new slot begins at the last one. PostgreSQL refuses to drop a slot that is in use.
func replaceSlot(ctx context.Context, inst *resourcetype.Instance, node string) error {
	s, err := newServer(inst)
	if err != nil {
		return err
	}
	session := s.newSession()
	defer session.Close()
	slot := wire.Literal(slotName(node))
	_, err = session.Query(ctx, "CHECKPOINT; SELECT pg_drop_replication_slot("+slot+"), pg_create_physical_replication_slot("+slot+", true) WHERE NOT pg_is_in_recovery()")
	return err
}
