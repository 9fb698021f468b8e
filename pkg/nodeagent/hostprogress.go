package nodeagent

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// bystanders returns AskReply.Bystanders. before has the objects from before the request.
func bystanders(before *snapshot.Objects, view *membership.View, e *replica.Entry) string {
	if before == nil || view == nil || e == nil || e.Request.Verb != replica.VerbOffline {
		return ""
	}
	g := before.Group(model.GroupKey{Namespace: e.Namespace, Name: e.Name})
	if g == nil || g.Status.Assignment == nil || len(g.Status.Assignment.Unproven) > 0 {
		return ""
	}
	var names []string
	for _, n := range before.Nodes {
		if !view.Has(model.NodeID(n.Status.ID)) && !snapshot.Holds(g, n.Name) {
			names = append(names, n.Name)
		}
	}
	return strings.Join(names, " ")
}

// omitBystanders lets a request to go offline end when the group's owner has released it.
//
// Each decision of the hosts also lists the absent nodes as unproven, and only the group's next owner clears them.
// This changes only the progress report: the next start still waits for its proofs.
func omitBystanders(o *snapshot.Objects, q *AskReply) {
	at := slices.IndexFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool { return g.Identity() == q.Entry.UID })
	if at < 0 || q.Bystanders == "" || o.Groups[at].Status.Assignment == nil {
		return
	}
	o.Groups[at] = o.Groups[at].DeepCopy()
	a := o.Groups[at].Status.Assignment
	a.Unproven = slices.DeleteFunc(a.Unproven, func(u v1alpha1.UnprovenOwner) bool {
		return slices.Contains(strings.Fields(q.Bystanders), u.Node)
	})
}
