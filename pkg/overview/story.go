//go:build !quorateagent

// The agent needs no timeline, and the Event types would add 3 MB to the memory of every host.

package overview

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Phase is the part of a failover that a moment belongs to; empty for what an Event tells.
type Phase string

// Phases, in their order.
const (
	// PhaseLost is the last sign of life of what was lost.
	PhaseLost Phase = "Lost"
	// PhaseView is when the others agreed on a view without it, which is when it counts as lost.
	PhaseView Phase = "View"
	// PhaseDecided is when the group was assigned to its next owner.
	PhaseDecided Phase = "Decided"
	// PhaseProven is when the old owner was shown harmless.
	PhaseProven Phase = "Proven"
	// PhaseOnline is when all resources were online again.
	PhaseOnline Phase = "Online"
	// PhaseMoved is a planned move. PhaseOnline follows it if its downtime is known.
	PhaseMoved Phase = "Moved"
)

// Moment is something that happened.
type Moment struct {
	Time   time.Time `json:"time"`
	Object string    `json:"object"`
	Phase  Phase     `json:"phase,omitempty"`
	// Reason is that of the Event, or of the failover.
	Reason  string `json:"reason,omitempty"`
	Warning bool   `json:"warning,omitempty"`
	Message string `json:"message"`
}

// About restricts a story; the zero value is about everything.
type About struct {
	// Group is a group, with its resources and the nodes of its last failover.
	Group *v1alpha1.ResourceGroup
	// Node is the name of a node, with the groups that failed over from or to it.
	Node string
	// Since leaves out what is older.
	Since time.Time
}

// Story is what happened in a cluster, the newest last: failovers and moves, phase by phase, from the groups' statuses, and Events.
func Story(o *snapshot.Objects, events []eventsv1.Event, about About) []Moment {
	moments := []Moment{}
	for _, g := range o.Groups {
		if about.Group != nil && snapshot.Key(g) != snapshot.Key(about.Group) {
			continue
		}
		entries := History(g)
		for i := range entries {
			if e := &entries[i]; about.Node == "" || about.Node == e.From || about.Node == e.To {
				moments = append(moments, Moments(g, e)...)
			}
		}
	}
	in := about.objects(o)
	for i := range events {
		e := &events[i]
		if key := objectKey(e.Regarding.Kind, e.Regarding.Namespace, e.Regarding.Name); in[key] {
			moments = append(moments, Moment{Time: EventTime(e), Object: key, Reason: e.Reason, Warning: e.Type == "Warning", Message: e.Note})
		}
	}
	moments = slices.DeleteFunc(moments, func(m Moment) bool { return m.Time.Before(about.Since) })
	slices.SortStableFunc(moments, func(a, b Moment) int { return a.Time.Compare(b.Time) })
	return moments
}

func objectKey(kind, namespace, name string) string {
	f := Finding{Kind: kind, Namespace: namespace, Name: name}
	if kind == "Resource" {
		return "res/" + name + " -n " + namespace
	}
	return f.Object()
}

// objects are those whose Events belong to the story.
func (a About) objects(o *snapshot.Objects) map[string]bool {
	in := map[string]bool{}
	if a.Node != "" {
		in[objectKey("Node", "", a.Node)] = true
		return in
	}
	if a.Group == nil {
		in[objectKey("Cluster", "", o.Name)] = true
	}
	for _, n := range o.Nodes {
		if a.Group == nil || concerns(a.Group, n.Name) {
			in[objectKey("Node", "", n.Name)] = true
		}
	}
	for _, g := range o.Groups {
		if a.Group == nil || snapshot.Key(g) == snapshot.Key(a.Group) {
			in[objectKey("ResourceGroup", g.Namespace, g.Name)] = true
		}
	}
	for _, r := range o.Resources {
		if a.Group == nil || snapshot.GroupKeyOf(r) == snapshot.Key(a.Group) {
			in[objectKey("Resource", r.Namespace, r.Name)] = true
		}
	}
	return in
}

// concerns says that the group has left the node, or come to it, in its last failover.
func concerns(g *v1alpha1.ResourceGroup, node string) bool {
	f := g.Status.LastFailover
	return f != nil && (f.From == node || f.To == node)
}

// EventTime returns when an Event last occurred, whichever API wrote it.
func EventTime(e *eventsv1.Event) time.Time {
	if e.Series != nil {
		return e.Series.LastObservedTime.Time
	}
	for _, at := range []time.Time{e.EventTime.Time, e.DeprecatedLastTimestamp.Time} {
		if !at.IsZero() {
			return at
		}
	}
	return e.CreationTimestamp.Time
}

func failover(object string, f *v1alpha1.HistoryEntry) []Moment {
	decided := f.Time.Time
	var list []Moment
	add := func(at time.Time, p Phase, format string, args ...any) {
		list = append(list, Moment{Time: at, Object: object, Phase: p, Reason: f.Reason, Message: fmt.Sprintf(format, args...)})
	}
	from, phases := cmp.Or(f.From, "its owner"), f.Phases
	if phases.Decide != nil {
		before := decided.Add(-phases.Decide.Duration)
		if phases.Detect != nil {
			add(before.Add(-phases.Detect.Duration), PhaseLost, "last heartbeat from %s", from)
			add(before, PhaseView, "the other nodes agreed that %s is down, after %s", from, phases.Detect.Duration)
		} else {
			add(before, PhaseLost, "the group failed on %s", from)
		}
	}
	add(decided, PhaseDecided, "the group was reassigned from %s to %s%s", from, cmp.Or(f.To, "no node yet"), after(phases.Decide))
	if f.Outcome == v1alpha1.MoveFailed {
		last := &list[len(list)-1]
		last.Warning, last.Message = true, last.Message+"; the failover did not complete: "+f.Message
	}
	if phases.Fence != nil && phases.Online != nil {
		proven := decided.Add(phases.Fence.Duration)
		add(proven, PhaseProven, "%s was fenced or confirmed stopped%s: %s", from, after(phases.Fence), proofs(f.Proofs))
		total := ""
		if phases.Total != nil {
			total = fmt.Sprintf("; %s in total", phases.Total.Duration)
		}
		add(proven.Add(phases.Online.Duration), PhaseOnline, "all resources are online on %s%s%s", f.To, after(phases.Online), total)
	}
	return list
}

func after(d *metav1.Duration) string {
	if d == nil {
		return ""
	}
	return ", after " + d.Duration.String()
}

func proofs(list []v1alpha1.Proof) string {
	if len(list) == 0 {
		return "no proof was needed"
	}
	texts := make([]string, 0, len(list))
	for _, p := range list {
		texts = append(texts, cmp.Or(p.Resource, "the group")+" "+string(p.Type))
	}
	return strings.Join(texts, ", ")
}

// WriteStory writes moments for people, a line each, and a date where it changes. day is the date of the line before, and is kept for the
// next call.
func WriteStory(w io.Writer, moments []Moment, p Paint, day *string) error {
	var b strings.Builder
	for i := range moments {
		m := &moments[i]
		if date := m.Time.Format("2006-01-02 MST"); date != *day {
			*day = date
			fmt.Fprintln(&b, p.word(date, bold))
		}
		kind, c := cmp.Or(string(m.Phase), m.Reason), colour("")
		switch {
		case m.Warning:
			c = yellow
		case m.Phase == PhaseOnline:
			c = green
		}
		fmt.Fprintf(&b, "%s  %s  %s: %s\n", m.Time.Format("15:04:05.000"), p.word(fmt.Sprintf("%-14s", kind), c), m.Object, m.Message)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
