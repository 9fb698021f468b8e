package protocol

import (
	"slices"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
)

// Cluster is a node's membership state, as far as checkpoints depend on it. It is immutable.
type Cluster struct {
	Self model.Member
	// View and Members are those of the view in which the node acts. They are empty while it does not act.
	View    model.ViewID
	Members []model.NodeID
	// Nodes are all nodes of the cluster.
	Nodes []model.NodeID
	// Record and Tentative are the vote records on the node's disk. They may be older than those under which it acts (R12).
	Record, Tentative *quorum.Record
	DynamicVotes      bool
	// Deposits is true if all agents can read deposits on the witness (O48).
	Deposits bool

	// acted has, by the number of each vote record, the last view in which this generation has acted under it.
	acted map[uint64]actedView
}

// ClusterOf returns the part of a membership status that the protocol uses.
func ClusterOf(s *membership.Status, cfg membership.Config) Cluster {
	c := Cluster{Self: s.Self, Record: s.Committed, Tentative: s.Tentative}
	if !s.Acting || s.View == nil || s.Committed == nil {
		return c
	}
	c.View = s.View.ID
	c.DynamicVotes = cfg.DynamicVotes
	for _, m := range s.View.Members {
		c.Members = append(c.Members, m.ID)
	}
	for _, n := range cfg.Nodes {
		c.Nodes = append(c.Nodes, n.ID)
	}
	return c
}

// SameRules reports whether a machine would decide alike in both states.
func (c *Cluster) SameRules(o *Cluster) bool {
	sameVotes := c.Record.Equal(o.Record) && c.Tentative.Equal(o.Tentative) && c.DynamicVotes == o.DynamicVotes
	return sameVotes && c.Self == o.Self && c.View == o.View && c.Deposits == o.Deposits && slices.Equal(c.Nodes, o.Nodes)
}

type actedView struct {
	record  *quorum.Record
	members []model.NodeID
	// first is the number of the first such view, and tentative the record that the node held in it.
	first     uint64
	tentative *quorum.Record
}

// outdatedBy reports whether r shows that the votes had changed without the node before it acted.
func (v actedView) outdatedBy(r *quorum.Record) bool {
	return r != nil && v.record.Number < r.Number && r.Number < v.first && !r.Equal(v.tentative) && enforced(ruleStale)
}

// After returns c with what the node remembers from its previous state. Pass every state through it.
func (c Cluster) After(previous Cluster) Cluster {
	c.acted = map[uint64]actedView{}
	for number, view := range previous.acted {
		if previous.Self == c.Self && !view.outdatedBy(c.Record) {
			c.acted[number] = view
		}
	}
	// The tentative record may be committed elsewhere, and then only its voters have the newest saves.
	if c.acting() && (c.Tentative == nil || slices.ContainsFunc(c.Members, c.Tentative.HasVoter)) {
		view, found := c.acted[c.Record.Number]
		if !found {
			view = actedView{record: c.Record, first: c.View.Number, tentative: c.Tentative}
		}
		view.members = c.Members
		c.acted[c.Record.Number] = view
	}
	return c
}

func (c *Cluster) acting() bool { return !c.View.IsZero() && c.Record != nil }

// vouch reports whether a replica on this node, together with those on the returned nodes, holds every safe save (O33).
func (c *Cluster) vouch(r *Replica) (needs []model.NodeID, ok bool) {
	if r.Synced == c.Self {
		return nil, true // the node has been in every view since
	}
	view, found := c.acted[r.Record]
	if !found {
		return nil, false // the votes changed while the node was away
	}
	majority := view.record.Quorate(func(id model.NodeID) bool { return slices.Contains(view.members, id) }, false)
	dynamic := c.DynamicVotes && (r.Dynamic || !enforced(ruleSetting))
	return view.members, majority || dynamic && view.record.HasVoter(c.Self.ID) || !enforced(ruleRejoin)
}

// holders returns the nodes that must have stored a save for it to be safe (O32).
func (c *Cluster) holders() []model.NodeID {
	var holders []model.NodeID
	if enforced(ruleMembers) {
		holders = c.Members
	}
	if c.DynamicVotes && enforced(ruleVoters) {
		holders = slices.Concat(holders, c.Record.Voters)
		if c.Tentative != nil { // it may be committed elsewhere
			holders = slices.Concat(holders, c.Tentative.Voters)
		}
		slices.Sort(holders)
	}
	return slices.Compact(holders)
}

// needsOneOf reports whether every quorum, even with the witness, includes one of the chosen nodes (O41).
func (c *Cluster) needsOneOf(chosen func(model.NodeID) bool) bool {
	others := func(id model.NodeID) bool { return !chosen(id) }
	return !c.Record.Quorate(others, true) && (c.Tentative == nil || !c.Tentative.Quorate(others, true)) || !enforced(ruleVolatile)
}
