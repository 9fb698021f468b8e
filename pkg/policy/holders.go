package policy

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// blockedByHolder says why a start of the group on another node would fail on a busy mount or a stray copy, or end in a
// reset, or "". Only planned moves ask.
// A failover does not: the report may be out of date, and a group that is down loses nothing by trying.
func blockedByHolder(g *groupState, n *nodeState) (reason model.Reason, why string) {
	const mountBusy = model.Reason(model.PreconditionMountBusy)
	if n.ResetPending {
		return resetRefusal(n)
	}
	if n.index == g.owner {
		return "", ""
	}
	if resource := g.StrayCopies[n.Name]; resource != "" {
		return "StrayCopy", n.Name + " runs a stray copy of " + resource + " (StrayCopy): stop it there"
	}
	if network := g.CutOff[n.Name]; network != "" {
		return model.Reason(model.PreconditionNetwork), n.Name + " does not reach network " + network + " (NetworkLost): check its address and link there"
	}
	if disk := occupiedDisk(g, n); disk != "" {
		return mountBusy, n.Name + " cannot mount " + disk + " (MountBusy): remove the files that the node's status names from the mount point"
	}
	for _, disk := range g.ReportOnlyDisks {
		if slices.Contains(n.BusyDisks, disk) {
			return mountBusy, n.Name + " cannot mount " + disk + " (MountBusy, and mountHolders is Report): stop the process that the node's status names"
		}
	}
	return "", ""
}

// occupiedDisk returns a disk of the group whose mount point has files on the node, or "".
func occupiedDisk(g *groupState, n *nodeState) string {
	for _, disk := range n.OccupiedDisks {
		if slices.Contains(g.Disks, disk) {
			return disk
		}
	}
	return ""
}

// findPlanned is find for a planned move. It excludes the nodes where a holder blocks the start.
func (p *planner) findPlanned(g *groupState, s search) (*nodeState, Candidates) {
	first, found := p.find(g, s)
	if first == nil {
		return nil, found
	}
	if _, why := blockedByHolder(g, first); why == "" {
		return first, found
	}
	var free []uint16
	for _, i := range found.eligible {
		n := &p.nodes[i]
		if reason, why := blockedByHolder(g, n); why != "" {
			found.others = append(found.others, Candidate{Node: n.Name, ID: n.ID, Reasons: []model.Reason{reason}, Message: why})
			continue
		}
		free = append(free, i)
	}
	if found.eligible = free; len(free) == 0 {
		return nil, found
	}
	return &p.nodes[free[0]], found
}
