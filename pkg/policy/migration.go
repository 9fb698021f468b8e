package policy

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

const (
	// migrationsPerNode limits the live migrations from and to one node (O74).
	migrationsPerNode = 2
	// migrationRetry is how long a drain or failback waits after a failed live migration. Each attempt slows the guest
	// down.
	migrationRetry = time.Minute
)

// migrationObstacle says why a group cannot move without a restart that its guest does not allow, or is "" (O73). It
// mirrors the conditions under which plannedWithdrawal names a successor.
func (p *planner) migrationObstacle(g *groupState) string {
	if !g.MustMoveLive || p.forced(g) || !enforced(RuleOnlyLive) {
		return ""
	}
	switch {
	case !p.s.Cluster.HandOver:
		return "the cluster's functional level is too low"
	case len(p.ownersBefore(g.Group)) != 1:
		return "an earlier owner is not yet proven to have stopped it"
	case g.Invalid != "":
		return g.Invalid
	case g.Namesake != "":
		return namesakeText(g)
	case !p.providersStay(g):
		return "a group that it depends on is not online, or is moving"
	}
	return ""
}

// awaitsMigration reports whether the planned move of a group that moves live has to wait, and notes why.
func (p *planner) awaitsMigration(g *groupState, target *nodeState, reason model.Reason) bool {
	if !g.MovesLive {
		return false
	}
	owner := &p.nodes[g.owner]
	due := g.Assignment.Time.Add(migrationRetry)
	failed := g.Assignment.Reason == model.ReasonMigrationFailed && due.After(p.now)
	requested := reason == model.ReasonMove || g.Move != nil
	if failed && !requested && !p.forced(g) && enforced(RuleMigrationRetry) {
		p.lookAgain(due)
		why := migrationFailure(g, owner.ID) + "; it is tried again after " + migrationRetry.String()
		p.note(g.Key, model.ReasonMigrationFailed, why)
		return true
	}
	// A host that shuts down waits only for its own migrations. It would otherwise stop guests because of another
	// host's.
	for _, n := range []*nodeState{owner, target} {
		limited := n == owner || !owner.ShuttingDown
		if limited && p.migrations(n) >= migrationsPerNode && enforced(RuleMigrationLimit) {
			why := fmt.Sprintf("%s already takes part in %d live migrations", n.Name, migrationsPerNode)
			p.note(g.Key, model.ReasonWaitingForMigration, why)
			return true
		}
	}
	return false
}

// countMigration notes that a hand-over begins.
func (p *planner) countMigration(g *groupState, target *nodeState) {
	if g.MovesLive {
		p.nodes[g.owner].migrationsBegun++
		target.migrationsBegun++
	}
}

// migrations counts the node's live migrations, including those that this plan begins.
func (p *planner) migrations(n *nodeState) int {
	count := n.migrationsBegun
	for i := range p.groups {
		g := &p.groups[i]
		migrating := g.MovesLive && handingOver(g.Group)
		if migrating && (g.Assignment.Unproven[0].ID == n.ID || g.Assignment.Target == n.Name) {
			count++
		}
	}
	return count
}

// reportedMigrationFailure returns the cause that the node reports for the group's last live migration, or "".
func reportedMigrationFailure(g *groupState, source model.NodeID) string {
	for i := range g.Reports {
		if r := &g.Reports[i]; r.ID == source {
			return r.MigrationFailure
		}
	}
	return ""
}

// migrationFailure says that a live migration has failed, and why if the source still knows.
func migrationFailure(g *groupState, source model.NodeID) string {
	if cause := reportedMigrationFailure(g, source); cause != "" {
		return "the live migration failed: " + cause
	}
	return "the live migration failed"
}

// noteRestart adds to the decision that ends a hand-over that the guest was restarted after a failed live migration.
func (p *planner) noteRestart(g *groupState, d *Decision) {
	var why string
	switch source := g.Assignment.Unproven[0]; {
	case g.MovesLive && !p.proven(g.Group, source):
		why = source.Node + " was lost during the live migration, so the guest may have been restarted"
	case reportedMigrationFailure(g, source.ID) != "":
		why = migrationFailure(g, source.ID) + "; the guest was restarted"
	default:
		return
	}
	d.Note += "; " + why
	if d.Move != nil {
		d.Move.Message = why
	}
}

// awaitsMigrationEnd reports whether only the two hosts may end the hand-over. A cancellation would stop the guest,
// whether it is still on the source or has just arrived on the target (O71).
func (p *planner) awaitsMigrationEnd(g *groupState) bool {
	former := g.Assignment.Unproven[0]
	return g.MovesLive && p.alive(former) && !p.proven(g.Group, former) && enforced(RuleNoCancel)
}
