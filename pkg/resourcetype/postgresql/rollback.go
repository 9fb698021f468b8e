package postgresql

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/progress"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// beforeUpgrade returns the kept data that was upgraded into the present database. pg_upgrade gives each result a new
// system identifier, so the data from before another upgrade, such as a trial that was rolled back, does not qualify.
func (s *server) beforeUpgrade(goal *resourcetype.Goal) (kept.Entry, error) {
	entries, err := s.keptStore(goal).List()
	if err != nil {
		return kept.Entry{}, err
	}
	entries = slices.DeleteFunc(entries, func(e kept.Entry) bool { return e.Key != upgradeKey || e.State != kept.Complete })
	if len(entries) == 0 {
		return kept.Entry{}, errors.New("this node keeps no data from before an upgrade: if another ran one, name it with --node")
	}

	present, err := systemID(s.spec.DataDirectory)
	if err != nil {
		return kept.Entry{}, fmt.Errorf("identifying this node's database: %w; wait until it has a copy, "+
			"or put data back with `quorate-agent kept restore`", err)
	}
	for _, e := range slices.Backward(entries) {
		if err = progress.Check(upgradeTie(e, present)); err == nil {
			return e, nil
		}
	}
	return kept.Entry{}, fmt.Errorf("this node keeps only data from before another upgrade (%w): "+
		"name the node that ran the last one with --node", err)
}

// upgradeTie binds kept data to the database that has replaced it.
func upgradeTie(e kept.Entry, present string) progress.Tie {
	tie := progress.Tie{Subject: "the upgraded database", Recorded: e.Successor, Present: present}

	// An older release has not named the successor. But an upgrade creates its result before it sets the data aside, so
	// a younger database is the result of a later upgrade.
	if e.Successor == "" && createdAt(present).After(e.Created) {
		tie.Recorded = "one from before " + e.Created.UTC().Format(time.RFC3339)
	}
	return tie
}

// createdAt returns when initdb ran. It stores the Unix time in the upper half of the system identifier.
func createdAt(systemID string) time.Time {
	id, _ := strconv.ParseUint(systemID, 10, 64) // it was formatted from such a number
	return time.Unix(int64(id>>32), 0)
}
