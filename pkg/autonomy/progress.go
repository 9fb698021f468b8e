package autonomy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Progress is how far a request that was taken has come.
type Progress struct {
	// Done says that what was asked for is reached, Failed that it will not be.
	Done   bool `json:"done"`
	Failed bool `json:"failed,omitempty"`
	// Message says where it stands.
	Message string `json:"message"`
}

// ProgressOf looks how far the request of an entry has come, in the objects as a node goes by them.
func ProgressOf(e *replica.Entry, o *snapshot.Objects) Progress {
	if e.Request.Verb.AboutNode() {
		n := o.Node(e.Name)
		if n == nil || string(n.UID) != e.UID {
			return Progress{Failed: true, Message: "node " + e.Name + " no longer exists"}
		}
		return ofNode(e, n, o)
	}
	at := slices.IndexFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool { return g.Identity() == e.UID })
	if at < 0 {
		return Progress{Failed: true, Message: fmt.Sprintf("group %s/%s no longer exists", e.Namespace, e.Name)}
	}
	g := o.Groups[at]
	if e.Request.Verb == replica.VerbMove {
		return ofMove(e, g)
	}
	return ofState(e, g)
}

// changedSince says that a field is not as the request left it.
func changedSince(e *replica.Entry, now func(replica.Field) string) (Progress, bool) {
	for _, c := range e.Request.Changes {
		if value := now(c.Field); value != c.To {
			return Progress{Failed: true, Message: fmt.Sprintf("%s has changed since the request: it is now %s", c.Field, value)}, true
		}
	}
	return Progress{}, false
}

func ofNode(e *replica.Entry, n *v1alpha1.Node, o *snapshot.Objects) Progress {
	if p, changed := changedSince(e, func(f replica.Field) string { return replica.Get(n, f) }); changed {
		return p
	}
	if e.Request.Verb == replica.VerbResume {
		return Progress{Done: true, Message: n.Name + " accepts groups again"}
	}
	var left []string
	for _, g := range o.Groups {
		if (!snapshot.Balanced(g) || replica.Extended(o.Cluster)) && snapshot.Holds(g, n.Name) {
			left = append(left, g.Namespace+"/"+g.Name)
		}
	}
	if len(left) == 0 {
		return Progress{Done: true, Message: n.Name + " is drained: no groups remain on it"}
	}
	slices.Sort(left)
	const most = 10
	if more := len(left) - most; more > 1 {
		left = append(left[:most], fmt.Sprintf("%d more", more))
	}
	return Progress{Message: n.Name + " still has " + strings.Join(left, ", ")}
}

func ofMove(e *replica.Entry, g *v1alpha1.ResourceGroup) Progress {
	move := snapshot.ParseMove(e.Request.Move())
	last := g.Status.LastMove
	switch {
	case last != nil && last.Token == move.Token:
		return ofRecord(last, g)
	case slices.Contains(g.Status.UsedMoveTokens, move.Token):
		left := move.Target != v1alpha1.MoveToBest && assignedElsewhere(g, move.Target)
		return Progress{Done: !left, Failed: left, Message: "the move was carried out, but the group has moved again since; " + Where(g)}
	case g.Annotations[v1alpha1.MoveToAnnotation] != e.Request.Move():
		return Progress{Failed: true, Message: "another move request replaced this one"}
	}
	return Progress{Message: "no decision yet; " + Where(g)}
}

func ofRecord(last *v1alpha1.MoveRecord, g *v1alpha1.ResourceGroup) Progress {
	switch last.Outcome {
	case v1alpha1.MoveRefused:
		return Progress{Failed: true, Message: "the move was refused: " + last.Message}
	case v1alpha1.MoveFailed:
		return Progress{Failed: true, Message: strings.TrimSuffix("the move failed: "+last.Message, ": ") + "; " + Where(g)}
	case v1alpha1.MoveCompleted:
		if assignedElsewhere(g, last.To) {
			return Progress{Failed: true, Message: fmt.Sprintf("the group did not stay on %s: %s; %s", last.To, whyLeft(g, last), Where(g))}
		}
		return Progress{Done: g.Status.State == v1alpha1.GroupOnline, Message: Where(g)}
	case v1alpha1.MovePending:
	}
	return Progress{Message: fmt.Sprintf("waiting for %s to release the group, then %s starts it", last.From, last.To)}
}

// assignedElsewhere reports whether the group has an owner other than the target of a move.
func assignedElsewhere(g *v1alpha1.ResourceGroup, target string) bool {
	a := g.Status.Assignment
	return target != "" && a != nil && a.Node != "" && a.Node != target
}

// whyLeft names the failure that took the group from the target of a move, or else the reason of its current assignment.
func whyLeft(g *v1alpha1.ResourceGroup, move *v1alpha1.MoveRecord) string {
	for _, f := range slices.Backward(g.Status.Failures) {
		switch {
		case f.Node != move.To || move.Time != nil && f.Time.Time.Before(move.Time.Time):
		case f.Resource == "":
			return "the node failed"
		case f.Precondition != "":
			return fmt.Sprintf("resource %s failed there (%s)", f.Resource, f.Precondition)
		default:
			return "resource " + f.Resource + " failed there"
		}
	}
	return fmt.Sprintf("it was reassigned (%s)", g.Status.Assignment.Reason)
}

func ofState(e *replica.Entry, g *v1alpha1.ResourceGroup) Progress {
	if p, changed := changedSince(e, func(f replica.Field) string { return replica.Get(g, f) }); changed {
		return p
	}
	if e.Request.Verb == replica.VerbOnline {
		return Progress{Done: g.Status.State == v1alpha1.GroupOnline, Message: Where(g)}
	}
	a := g.Status.Assignment
	gone := a == nil || a.Node == "" && len(a.Unproven) == 0 && len(g.Status.Members) == 0
	return Progress{Done: gone && g.Status.State == v1alpha1.GroupOffline, Message: Where(g)}
}

// Where says where the group is, as a sentence that begins with its namespace and name.
func Where(g *v1alpha1.ResourceGroup) string {
	state := g.Status.State
	if state == "" {
		state = v1alpha1.GroupOffline
	}
	a := g.Status.Assignment
	switch {
	case len(g.Status.Members) > 0:
		return fmt.Sprintf("%s/%s is %s (%s members online)", g.Namespace, g.Name, state, g.Status.MembersOnline)
	case a != nil && a.Node != "":
		return fmt.Sprintf("%s/%s is %s on %s", g.Namespace, g.Name, state, a.Node)
	case a != nil && len(a.Unproven) > 0:
		return fmt.Sprintf("%s/%s is %s; %s has not released it yet", g.Namespace, g.Name, state, a.Unproven[0].Node)
	}
	return fmt.Sprintf("%s/%s is %s", g.Namespace, g.Name, state)
}
