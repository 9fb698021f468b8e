//go:build !quorateagent

package overview

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Standby is a possible owner of a group with its last proof that it can run the group.
type Standby = history.Standby

// Standbys lists the possible owners of a group other than its present owner, in the order of o.Nodes.
func Standbys(o *snapshot.Objects, g *v1alpha1.ResourceGroup) []Standby {
	var resources []*v1alpha1.Resource
	for _, r := range o.Resources {
		if snapshot.GroupKeyOf(r) == snapshot.Key(g) {
			resources = append(resources, r)
		}
	}
	return history.Standbys(g, resources, o.Nodes)
}

// History returns a group's failovers and moves, oldest first. Unlike status.history, it includes the last failover and move of
// a group whose status predates the history. The caller must not change the result.
func History(g *v1alpha1.ResourceGroup) []v1alpha1.HistoryEntry { return history.Entries(&g.Status) }

// Moments returns the timeline of one entry of a group's history, oldest first.
func Moments(g *v1alpha1.ResourceGroup, e *v1alpha1.HistoryEntry) []Moment {
	object := objectKey("ResourceGroup", g.Namespace, g.Name)
	if e.Kind == v1alpha1.HistoryFailover {
		return failover(object, e)
	}
	text := fmt.Sprintf("planned move%s: %s", route(e), e.Outcome)
	if e.Message != "" {
		text += ", " + e.Message
	}
	failed := e.Outcome == v1alpha1.MoveRefused || e.Outcome == v1alpha1.MoveFailed
	list := []Moment{{Time: e.Time.Time, Object: object, Phase: PhaseMoved, Reason: e.Reason, Warning: failed, Message: text}}
	if e.Downtime != nil {
		list = append(list, Moment{
			Time: e.Time.Add(e.Downtime.Duration), Object: object, Phase: PhaseOnline, Reason: e.Reason,
			Message: fmt.Sprintf("all resources are online on %s%s (%s)", e.To, after(e.Downtime), cmp.Or(e.Reason, "planned move")),
		})
	}
	return list
}

// route names the nodes of a move. It omits the target of a failed move that has ended where it began.
func route(e *v1alpha1.HistoryEntry) (text string) {
	if e.From != "" {
		text = " from " + e.From
	}
	if e.To != "" && e.To != e.From {
		text += " to " + e.To
	}
	return text
}
