package replicas

import (
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// Turn is a standby's permission to restart.
type Turn struct {
	Node string `json:"node"`
	// Connection is the one that the standby had before its restart.
	Connection string    `json:"connection"`
	At         time.Time `json:"at"`
}

// unusedAfter is when a turn lapses if its standby has not begun to restart, as when the change was taken back.
const unusedAfter = 30 * time.Second

// Connection is a standby's connection to the primary.
type Connection struct {
	ID string
	// Settled is true once the standby is in sync.
	Settled bool
}

// Awaited returns a node that must be in sync before asker gets the turn after t, or "". A standby that does not come back from its
// restart keeps the turn for as long as its node is up, because the same change could stop the next one too.
func (t Turn) Awaited(now time.Time, asker string, peers []resourcetype.Peer, connections map[string]Connection) string {
	for _, p := range peers {
		c := connections[p.Name]
		holds := p.Name == t.Node && p.Up
		aboutToRestart := holds && c.ID == t.Connection && now.Sub(t.At).Abs() < unusedAfter
		away := (holds || p.Required) && !c.Settled
		if p.Name != asker && (aboutToRestart || away) {
			return p.Name
		}
	}
	return ""
}
