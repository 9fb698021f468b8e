package lineage

import "testing"

func TestPositionAloneIsNoProof(t *testing.T) {
	at := func(end uint64) Position { return At([]Branch{{ID: "one"}}, end) }
	standby := Copy{Position: at(10)}
	writer := Copy{Position: at(20), Acknowledged: at(5).Tip()}
	reset := Copy{Position: at(20), Broken: true}
	reverted := Copy{Position: at(10), Stored: at(15).Tip()}
	for name, c := range map[string]struct {
		own, other                  Copy
		conflict, refused, verified bool
	}{
		"a longer log":            {own: writer, other: standby, verified: true},
		"a rewritten log":         {own: writer, other: standby, conflict: true, refused: true},
		"behind a rewritten log":  {own: standby, other: writer, conflict: true},
		"a reset log":             {own: reset, other: standby, refused: true},
		"behind a reset log":      {own: standby, other: reset},
		"two reverted logs":       {own: reverted, other: reverted, refused: true},
		"a reverted witness":      {own: standby, other: reverted},
		"reverted, but witnessed": {own: reverted, other: standby, verified: true},
	} {
		peers := []Peer{{Position: c.other.Position, InSync: true, Condition: c.other.Condition(), Conflict: c.conflict}}
		if got := Judge(c.own, peers); got.Refused != c.refused || got.Verified != c.verified {
			t.Errorf("%s: %+v", name, got)
		}
		if Ahead(c.own, peers) != nil {
			t.Errorf("%s: the other log would be appended", name)
		}
	}
}
