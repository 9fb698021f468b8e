package protocol

import (
	"maps"
	"slices"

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
	// Record is the committed vote record.
	Record       *quorum.Record
	DynamicVotes bool

	// acted has, by the number of each vote record, the last view in which this generation has acted under it.
	acted map[uint64]actedView
}

type actedView struct {
	record  *quorum.Record
	members []model.NodeID
}

// After returns c with what the node remembers from its previous state. Pass every state through it.
func (c Cluster) After(previous Cluster) Cluster {
	if previous.Self == c.Self {
		c.acted = previous.acted
	}
	if c.acting() && !slices.Equal(c.acted[c.Record.Number].members, c.Members) {
		acted := map[uint64]actedView{}
		maps.Copy(acted, c.acted)
		acted[c.Record.Number] = actedView{record: c.Record, members: c.Members}
		c.acted = acted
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
	return view.members, majority || c.DynamicVotes && view.record.HasVoter(c.Self.ID) || !enforced(ruleRejoin)
}

// holders returns the nodes that must have stored a save for it to be safe (O32).
func (c *Cluster) holders() []model.NodeID {
	var holders []model.NodeID
	if enforced(ruleMembers) {
		holders = c.Members
	}
	if c.DynamicVotes && enforced(ruleVoters) {
		holders = slices.Concat(holders, c.Record.Voters)
		slices.Sort(holders)
	}
	return slices.Compact(holders)
}
