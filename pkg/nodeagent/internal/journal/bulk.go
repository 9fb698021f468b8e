package journal

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/replica"
)

// restOfPage is for how many of the machine's paces nothing is added to the journal before it is published while the API server is there: to write
// down where thousands of groups are takes the CPU that they need to get there.
const restOfPage = 4

// manyFor is how many groups a view must lose for its members to decide themselves although an API server is there (rule J11); 0 while one of them is
// not connected, since it could not take part.
func (j *Journal) manyFor(s *state.Snapshot) int {
	if s.View == nil || !s.Settings.Autonomy {
		return 0
	}
	linked := j.cfg.Network.Linked()
	for _, m := range s.View.Members {
		if m.ID != s.Self.ID && !linked[m.ID] {
			return 0
		}
	}
	return cmp.Or(j.cfg.Many, autonomy.DefaultMany)
}

// growth is when the journal last got an entry.
type growth struct {
	last replica.EntryID
	at   time.Duration
}

// grows says that the journal had another entry a moment ago, and that whoever could write it down has time.
func (j *Journal) grows(entries []replica.Entry) bool {
	if last := entries[len(entries)-1].ID; last != j.loop.growth.last {
		j.loop.growth = growth{last: last, at: j.cfg.Clock.Now()}
	}
	return j.loop.last.AnyReachesAPI() && j.cfg.Clock.Now()-j.loop.growth.at < restOfPage*j.loop.machine.Pace()
}
