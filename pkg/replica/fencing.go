package replica

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Fencing is what the other nodes need to know about one node to fence without the API server (J16, J17).
type Fencing struct {
	// Generation is the node's newest generation that was in a view.
	Generation int64 `json:"generation,omitempty"`
	// Proof shows that the node's host was off. The manager copies it to Node.status.fencing.
	Proof *v1alpha1.NodeFencing `json:"proof,omitempty"`
	// CanFence, Fencings and Confirmations are the node's reports about other nodes, as in Node.status.agent.
	CanFence      []v1alpha1.AgentFenceTarget  `json:"canFence,omitempty"`
	Fencings      []v1alpha1.AgentFencing      `json:"fencings,omitempty"`
	Confirmations []v1alpha1.AgentConfirmation `json:"confirmations,omitempty"`
}

// FencingOf extracts the fencing state of a node. The result shares memory with it.
func FencingOf(n *v1alpha1.Node) *Fencing {
	f := &Fencing{Generation: n.Status.Generation, Proof: n.Status.Fencing}
	if agent := n.Status.Agent; agent != nil {
		f.CanFence, f.Fencings, f.Confirmations = agent.CanFence, agent.Fencings, agent.Confirmations
	}
	return f
}

// Proves reports whether the proof is about a newer generation than the one that the node's status has.
func (f *Fencing) Proves(n *v1alpha1.Node) bool {
	return f.Proof != nil && (n.Status.Fencing == nil || n.Status.Fencing.Generation < f.Proof.Generation)
}

func (f *Fencing) check() error {
	switch p := f.Proof; {
	case p == nil:
	case p.Generation <= 0:
		return fmt.Errorf("the fencing proof is about generation %d, which does not exist", p.Generation)
	case p.Proof != v1alpha1.ProofPowerFenced && p.Proof != v1alpha1.ProofManualConfirmation:
		return fmt.Errorf("this version does not support the fencing proof %q", p.Proof)
	}
	return nil
}

// applyFencing applies an entry about a node. Its generation and its proof never go back.
func (c *Copy) applyFencing(e *Entry) {
	at := slices.IndexFunc(c.Nodes, func(n *v1alpha1.Node) bool { return string(n.UID) == e.UID })
	if at < 0 {
		return
	}
	n, f := *c.Nodes[at], e.Fencing
	n.Status.Generation = max(n.Status.Generation, f.Generation)
	if f.Proves(&n) {
		n.Status.Fencing = f.Proof
	}
	if n.Status.Agent != nil || len(f.CanFence)+len(f.Fencings)+len(f.Confirmations) > 0 {
		var agent v1alpha1.AgentStatus
		if n.Status.Agent != nil {
			agent = *n.Status.Agent
		}
		agent.CanFence, agent.Fencings, agent.Confirmations = f.CanFence, f.Fencings, f.Confirmations
		n.Status.Agent = &agent
	}
	c.Nodes[at] = &n
}
