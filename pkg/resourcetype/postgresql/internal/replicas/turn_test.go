package replicas

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
)

func TestTurns(t *testing.T) {
	now := time.Unix(1e6, 0)
	fresh, old := Turn{Node: "b", Connection: "1", At: now}, Turn{Node: "b", Connection: "1", At: now.Add(-time.Hour)}
	for name, c := range map[string]struct {
		turn         Turn
		up, required bool
		connection   Connection
		want         string
	}{
		"about to restart":     {fresh, true, true, Connection{"1", true}, "b"},
		"not back":             {old, true, false, Connection{}, "b"},
		"back":                 {fresh, true, true, Connection{"2", true}, ""},
		"turn not used":        {old, true, true, Connection{"1", true}, ""},
		"node down":            {fresh, false, false, Connection{}, ""},
		"rejoins after a move": {Turn{}, true, true, Connection{}, "b"},
		"broken before":        {Turn{}, true, false, Connection{}, ""},
	} {
		peers, connections := []resourcetype.Peer{{Name: "b", Up: c.up, Required: c.required}}, map[string]Connection{"b": c.connection}
		if got := c.turn.Awaited(now, "c", peers, connections); got != c.want || c.turn.Awaited(now, "b", peers, connections) != "" {
			t.Errorf("%s: c waits for %q, want %q; b must never wait for itself", name, got, c.want)
		}
	}
}
