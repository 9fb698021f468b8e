// Package lineage compares copies of a replicated log. It decides which copy may be promoted, and which writes a copy may discard
// (O45 and O46 in docs/design/promotion.md). It does no I/O, so the PostgreSQL type and the simulation run the same decisions.
package lineage

// Branch is the part of a log that one promotion has written.
type Branch struct {
	// ID is unique to the promotion.
	ID string `json:"id"`
	// Start is the offset at which the branch leaves its parent.
	Start uint64 `json:"start"`
	// Verified is true if the promoted copy was shown to have every acknowledged write.
	Verified bool `json:"verified,omitempty"`
}

// Point is an offset on a branch. The zero value is the start of every log.
type Point struct {
	Branch string `json:"branch"`
	Offset uint64 `json:"offset"`
}

// Position is how far a log goes, and by which branches, oldest first.
type Position struct {
	Branches []Branch `json:"branches"`
	End      uint64   `json:"end"`
}

// At returns the position of a log that is readable up to end. A copy can know of branches that it has not received, or has lost.
func At(branches []Branch, end uint64) Position {
	for len(branches) > 0 && branches[len(branches)-1].Start >= end {
		branches = branches[:len(branches)-1]
	}
	return Position{Branches: branches, End: end}
}

// Tip returns the end of the log.
func (p Position) Tip() Point {
	if len(p.Branches) == 0 {
		return Point{Offset: p.End}
	}
	return Point{Branch: p.Branches[len(p.Branches)-1].ID, Offset: p.End}
}

// Reach returns how far the log follows a branch, or 0 if it has no such branch.
func (p Position) Reach(branch string) uint64 {
	end := p.End
	for i := len(p.Branches) - 1; i >= 0; i-- {
		if p.Branches[i].ID == branch {
			return end
		}
		end = p.Branches[i].Start
	}
	if branch == "" { // the log before the first promotion
		return end
	}
	return 0
}

// Has reports whether the log contains everything up to the point.
func (p Position) Has(point Point) bool { return p.Reach(point.Branch) >= point.Offset }

// split returns the branches of each log that follow the last one that both have.
func split(a, b Position) (onlyA, onlyB []Branch) {
	common := 0
	for common < min(len(a.Branches), len(b.Branches)) && a.Branches[common].ID == b.Branches[common].ID {
		common++
	}
	return a.Branches[common:], b.Branches[common:]
}

// supersedes reports whether p has left the other log's last branch in a verified promotion. The writer of that branch had stopped
// by then, so no write after the fork was ever acknowledged.
func (p Position) supersedes(other Position) bool {
	own, theirs := split(p, other)
	return len(theirs) == 0 && len(own) > 0 && own[0].Verified
}

// covers reports whether p has every acknowledged write that the other log has.
func (p Position) covers(other Position) bool { return p.Has(other.Tip()) || p.supersedes(other) }
