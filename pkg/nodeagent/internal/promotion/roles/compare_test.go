package roles

import (
	"errors"
	"slices"
	"strconv"

	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Mutants of the simulated database. Each leaves out one duty of a type that compares logs.
const (
	ruleCompare rule = "O45-compare" // a candidate heeds the other copies
	ruleIntact  rule = "O45-intact"  // a restarted server does not vouch for its data
	ruleWitness rule = "O45-witness" // only an in-sync copy verifies a candidate
	ruleProof   rule = "O46-proof"   // a rewind needs a verified promotion
)

// evidence is what a database with a comparable log knows, as the PostgreSQL type does.
type evidence struct {
	branches []lineage.Branch
	noted    lineage.Point
	// intact and refused are in memory.
	intact, refused bool
}

func (d *database) copy() lineage.Copy {
	return lineage.Copy{Position: lineage.At(d.branches, uint64(len(d.log))), Acknowledged: d.noted, Intact: d.intact || !enforced(ruleIntact)}
}

// compare is the first step of a promotion. Now and then a peer does not answer, or its log cannot be copied.
func (w *world) compare(h *host, goal *Goal) (verified bool, err error) {
	d := &h.db
	if goal.Forced && w.damaged == h {
		w.giveUp(h) // the only in-sync copy may have been damaged after the takeover
	}
	if goal.Forced || goal.Create {
		return !goal.Forced, nil
	}
	var peers []lineage.Peer
	heardComplete := false
	for _, o := range w.where(func(o *host) bool { return o != h && w.member(o) && o.db.lineage == d.lineage }) {
		inSync := slices.Contains(goal.Required, o.name)
		if w.flaky && w.random.IntN(10) == 0 {
			continue
		}
		heardComplete = heardComplete || inSync && hasPrefix(o.db.log, w.acknowledged)
		if enforced(ruleCompare) {
			peers = append(peers, lineage.Peer{Node: o.name, Position: o.db.copy().Position, InSync: inSync || !enforced(ruleWitness)})
		}
	}
	if ahead := lineage.Ahead(d.copy(), peers); ahead != nil && (!w.flaky || w.random.IntN(4) != 0) {
		d.log, d.branches = slices.Clone(w.hosts[ahead.Node[0]-'a'].db.log), ahead.Branches
	}
	verdict := lineage.Judge(d.copy(), peers)
	if w.trace != nil && w.violation == "" {
		w.trace("%s %s compares %v with %v: %+v", w.now, h.name, d.copy(), peers, verdict)
	}
	if verdict.Refused {
		d.refused = true
		return false, &resourcetype.RefusedError{Better: verdict.Better, Err: errors.New("another copy has more")}
	}
	// A damaged copy that hears no complete one cannot know what it lacks. The writes must then survive on the other hosts.
	if w.damaged == h && !heardComplete && !verdict.Verified && (w.member(h) || len(goal.Required) == 0) {
		w.giveUp(h)
	}
	return verdict.Verified, nil
}

// branch begins the log of a promotion.
func (w *world) branch(d *database, verified bool) {
	w.writes++
	next := lineage.Branch{ID: strconv.Itoa(w.writes), Start: uint64(len(d.log)), Verified: verified}
	d.evidence = evidence{branches: append(slices.Clone(d.copy().Branches), next)}
	d.log = append(slices.Clone(d.log), w.writes)
	if !verified {
		w.unverified++
	}
}

func (w *world) mayDiscard(d, primary *database) bool {
	return !w.compares || !enforced(ruleProof) || lineage.MayDiscard(d.copy(), primary.copy().Position)
}

// takeSnapshot saves the host's data.
func (h *host) takeSnapshot() {
	d := &h.db
	h.snapshots = append(h.snapshots, database{lineage: d.lineage, log: slices.Clone(d.log), evidence: evidence{branches: d.branches, noted: d.noted}})
}

// damage stops the server, and cuts its log short or returns it to a snapshot. Only one copy is damaged at a time.
func (w *world) damage(h *host) {
	if w.damaged != nil && w.damaged != h || len(h.db.log) == 0 {
		return
	}
	usable := slices.DeleteFunc(slices.Clone(h.snapshots), func(d database) bool { return d.lineage != h.db.lineage })
	if len(usable) > 0 && w.random.IntN(2) == 0 {
		h.db = usable[w.random.IntN(len(usable))]
		w.loseTail(h, 0)
	} else {
		w.loseTail(h, w.random.IntN(min(len(h.db.log), 40)))
	}
}

func (w *world) loseTail(h *host, writes int) {
	h.db.kill()
	h.db.log = slices.Clone(h.db.log[:len(h.db.log)-writes])
	w.damaged = h
	w.damages++
	if w.trace != nil && w.violation == "" {
		w.trace("%s %s is damaged: %v", w.now, h.name, h.db.copy())
	}
}

// noteCaughtUp is called when a replica has the whole log of a primary.
func (w *world) noteCaughtUp(h *host) {
	h.db.intact, h.db.refused, h.db.noted = true, false, lineage.Point{}
	if w.damaged == h && hasPrefix(h.db.log, w.acknowledged) {
		w.damaged = nil
	}
}
