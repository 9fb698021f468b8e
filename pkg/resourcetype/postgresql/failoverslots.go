package postgresql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/slotfile"
)

const (
	// failoverSlotsSince is the first version with failover slots.
	failoverSlotsSince = 17
	slotsDir           = "pg_replslot"
)

// standbySlotsQuery drops the failover slots that markSlotsSynced has not converted, and names those that a promotion would lose.
const standbySlotsQuery = `DO $$ BEGIN
	PERFORM pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE failover AND NOT synced AND NOT active AND pg_is_in_recovery();
END $$;
SELECT string_agg(slot_name, ', ' ORDER BY slot_name) FROM pg_replication_slots WHERE failover AND (temporary OR invalidation_reason IS NOT NULL)`

// syncsSlots reports whether the parameters ask for failover slots.
func (s *server) syncsSlots() bool {
	return s.spec.Version >= failoverSlotsSince && isOn(parameter(s.state.Parameters, "sync_replication_slots"))
}

// slotSettings come after the spec's parameters.
func (s *server) slotSettings() string {
	if !s.syncsSlots() {
		return ""
	}
	text := "hot_standby_feedback = on\n"
	started := cmp.Or(s.state.Starting, s.state.Working)
	logical := started != nil && strings.EqualFold(parameter(*started, "wal_level"), "logical")
	if s.state.Upstream.Node == "" || !logical {
		text += "sync_replication_slots = off\n"
	}
	// A consumer must not receive a change that the next primary may lack, and must not wait for a standby that is out of sync.
	var slots []string
	for _, node := range s.state.Names.Required {
		slots = append(slots, slotName(node))
	}
	for name := range strings.SplitSeq(parameter(s.state.Parameters, "synchronized_standby_slots"), ",") {
		if name = strings.TrimSpace(name); name != "" && !strings.HasPrefix(name, slotPrefix) {
			slots = append(slots, name)
		}
	}
	return text + pgconf.Line("synchronized_standby_slots", strings.Join(slots, ","))
}

// slotStates returns the slots' state files by their paths. It leaves the reporting of unreadable ones to the server.
func (s *server) slotStates() map[string][]byte {
	states := map[string][]byte{}
	entries, _ := os.ReadDir(filepath.Join(s.spec.DataDirectory, slotsDir))
	for _, entry := range entries {
		name := filepath.Join(slotsDir, entry.Name(), "state")
		states[name], _ = s.readData(name)
	}
	return states
}

// slotsNeedHotStandby reports whether the server would refuse to start with hot_standby off, as it does with a logical slot from version 16.
func (s *server) slotsNeedHotStandby() bool {
	return s.spec.Version >= 16 && slices.ContainsFunc(slices.Collect(maps.Values(s.slotStates())), slotfile.Logical)
}

// markSlotsSynced turns the failover slots of a stopped primary into synchronized ones, for which PostgreSQL has no command. It
// synchronizes nothing while a standby has an unmarked slot of the same name. Dropping that slot would lose it in a move back, because
// a new copy is usable only after the consumer has advanced. A primary ignores the mark, and a rewind removes all slots.
func (s *server) markSlotsSynced() error {
	if !s.syncsSlots() {
		return nil
	}
	var err error
	for name, state := range s.slotStates() {
		if marked := slotfile.MarkSynced(state); marked != nil {
			err = errors.Join(err, writeFileIn(s.spec.DataDirectory, name, string(marked), 0o600))
		}
	}
	return err
}

// keepFailoverSlots looks after the slots of a streaming standby.
func (i *instance) keepFailoverSlots(ctx context.Context) {
	if !i.syncsSlots() {
		return
	}
	i.signalAuxiliary("slotsync worker", unix.SIGHUP) // an idle worker would overlook a new slot for 30 s
	row, err := i.sql().Row(ctx, 1, standbySlotsQuery)
	switch {
	case err != nil:
		i.note(reasonSlotsNotSynchronized, "checking the failover slots: "+err.Error())
	case row[0] != "":
		i.note(reasonSlotsNotSynchronized, fmt.Sprintf("a promotion of this standby would lose the slots %s: let their consumers catch up, or drop them", row[0]))
	}
}

// watchFailoverSlots reports a primary's failover slots if nothing synchronizes them.
func (i *instance) watchFailoverSlots(ctx context.Context) {
	if i.spec.Version < failoverSlotsSince || i.syncsSlots() {
		return
	}
	if time.Since(i.primary.failoverSlotsAt) > time.Second {
		if row, err := i.sql().Row(ctx, 1, "SELECT string_agg(slot_name, ', ' ORDER BY slot_name) FROM pg_replication_slots WHERE failover"); err == nil {
			i.primary.failoverSlotsAt, i.primary.failoverSlots = time.Now(), row[0]
		}
	}
	if names := i.primary.failoverSlots; names != "" {
		i.note(reasonSlotsNotSynchronized, fmt.Sprintf("a move or failover would lose the slots %s: set the parameter sync_replication_slots to on", names))
	}
}
