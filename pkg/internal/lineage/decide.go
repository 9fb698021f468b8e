package lineage

import "slices"

// Copy is what one node knows about its data.
type Copy struct {
	Position
	// Acknowledged is the last point that the node has noted as acknowledged while it was the primary.
	Acknowledged Point
	// Intact is true if the server has run without interruption since it caught up with a primary, and can still read everything
	// that it has received. It then has every write that it has confirmed.
	Intact bool
	// Stored is a point that the copy has reached in any role, according to a record outside its volume.
	Stored Point
	// Unmanaged is true if a server outside the cluster's control has written to the log.
	Unmanaged bool
	// Broken is true if the log has a gap, so that its position says nothing about the data.
	Broken bool
}

// Condition is a node's evidence against its own copy. Older agents report none.
type Condition struct {
	Broken bool `json:"broken,omitempty"`
	// Shortened is true if the log ends before a point that it has once reached.
	Shortened bool `json:"shortened,omitempty"`
	// Doubt orders two logs with different content at one position. A log that was only received is the original, so
	// it has 0. Its writer has 1, and a log that an unmanaged server has written has 2.
	Doubt int `json:"doubt,omitempty"`
}

// Condition returns the evidence against the copy.
func (c Copy) Condition() Condition {
	tip := c.Tip().Branch
	rewound := c.Reach(c.Stored.Branch) > 0 && c.Stored.Branch != tip
	condition := Condition{Broken: c.Broken, Shortened: !c.Has(c.Stored) && !rewound}
	switch {
	case c.Unmanaged:
		condition.Doubt = 2
	case c.Acknowledged.Branch == tip:
		condition.Doubt = 1
	}
	return condition
}

// Peer is another node's answer to a candidate for promotion.
type Peer struct {
	Position
	Node string
	// InSync is true if the replication record says that the node has every acknowledged write.
	InSync bool
	Condition
	// Conflict is true if one of the two logs includes the other's end by position, but not by content.
	Conflict bool
}

// comparable reports whether the peer's position can stand for its content.
func (p Peer) comparable() bool { return !p.Broken && !p.Conflict }

// LostWrites reports whether the copy lacks writes that it has made as the primary, judging by its own note and by another log. Its
// data files may then contain changes that no log describes.
func (c Copy) LostWrites(other Position) bool {
	wrote := c.Acknowledged.Branch
	overtaken := wrote != "" && wrote == c.Tip().Branch && other.Reach(wrote) > c.End
	return overtaken || !c.Has(c.Acknowledged)
}

// Ahead returns the in-sync peer that is furthest along the candidate's own branch, or nil if none is ahead. The candidate should copy the
// rest of that log before Judge.
func Ahead(own Copy, peers []Peer) *Peer {
	var furthest *Peer
	tip := own.Tip()
	for i, peer := range peers {
		if !peer.comparable() {
			continue
		}
		if own.Broken || own.LostWrites(peer.Position) {
			return nil
		}
		if peer.InSync && peer.Tip().Branch == tip.Branch && peer.End > tip.Offset {
			furthest, tip = &peers[i], peer.Tip()
		}
	}
	return furthest
}

// Verdict says whether a candidate from the in-sync set may be promoted.
type Verdict struct {
	// Refused is true if there is evidence that the candidate may lack acknowledged writes. Better are the nodes that have more.
	Refused bool
	Better  []string
	// Verified is true if the candidate is shown to have every acknowledged write. A verdict that is neither refused nor verified
	// rests on the record alone.
	Verified bool
}

// Judge compares a candidate with the peers that have answered.
//
// Every node of the in-sync set has stored every acknowledged write, but one of them may have lost some since. A candidate that covers
// another in-sync copy is therefore complete, whichever of the two is damaged.
func Judge(own Copy, peers []Peer) Verdict {
	if own.Intact {
		return Verdict{Verified: true}
	}
	witnessed := slices.ContainsFunc(peers, func(p Peer) bool {
		return p.InSync && p.comparable() && !p.Shortened && own.covers(p.Position)
	})
	var better []string
	for _, peer := range peers {
		if outranks(peer, own, witnessed) {
			better = append(better, peer.Node)
		}
	}
	// What a standby has lost may never have been acknowledged, but only a witness can show that.
	lostWrites := !own.Has(own.Acknowledged) || own.Condition().Shortened && !witnessed
	refused := len(better) > 0 || lostWrites || own.Broken
	return Verdict{Refused: refused, Better: better, Verified: witnessed && !refused}
}

func outranks(peer Peer, own Copy, witnessed bool) bool {
	switch {
	case peer.Broken:
		return false
	case peer.Conflict:
		// A conflict on an earlier branch was settled by the promotion that left it.
		relevant := peer.InSync || !witnessed && peer.Tip().Branch == own.Tip().Branch
		return relevant && peer.Doubt <= own.Condition().Doubt
	case own.covers(peer.Position):
		return false
	case peer.covers(own.Position):
		return peer.InSync || !witnessed || own.LostWrites(peer.Position)
	}
	// Each log has writes that the other lacks, and neither shows which promotion came last.
	return peer.InSync && !witnessed
}

// MayDiscard reports whether the writes that a copy has, and the running primary lacks, were never acknowledged.
func MayDiscard(own Copy, primary Position) bool {
	if !primary.Has(own.Acknowledged) {
		return false
	}
	if primary.covers(own.Position) {
		return true
	}
	// The copy is on a branch that the primary never had. One of the primary's promotions was the first after that branch, and the
	// logs do not say which, so all of them must be verified.
	_, later := split(own.Position, primary)
	return len(later) > 0 && !slices.ContainsFunc(later, func(b Branch) bool { return !b.Verified })
}
