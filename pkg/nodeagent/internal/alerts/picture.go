package alerts

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/receiver"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// maxAlike is how many alerts with one reason are sent one by one. One further alert stands for all of them.
const maxAlike = 20

// alert is a current problem.
type alert struct {
	receiver.Alert
	urgency problem.Urgency
	// node is the host whose reports the alert depends on, if any.
	node string
	// seen is since when this host has seen it without interruption.
	seen time.Time
}

// event is something that has happened to one or more objects, such as a failover from one host.
type event struct {
	receiver.Alert
	// times are by description.
	times map[string]time.Time
}

// picture is what there is to tell about the cluster.
type picture struct {
	alerts map[string]alert
	events map[string]event
	// complete is false without quorum. doubtful has the nodes whose reports are missing or may be incomplete, and
	// absent those that are down. The end of a problem is announced only on evidence.
	complete         bool
	doubtful, absent map[string]bool
	// unprobed says that a group's state has just changed, so that its ports may not have been probed again.
	unprobed bool
}

func idOf(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:8])
}

func summaryID(reason string) string { return idOf("summary", reason) }

// setAlerts converts findings. before supplies the times of those that go on.
func (p *picture) setAlerts(findings []overview.Finding, before *picture, now time.Time) {
	p.alerts = map[string]alert{}
	add := func(a alert) {
		a.seen = cmp.Or(before.alerts[a.ID].seen, now)
		a.Since = cmp.Or(a.Since, a.seen)
		p.alerts[a.ID] = a
	}
	alike := map[string][]alert{}
	for i := range findings {
		a := alertOf(&findings[i])
		alike[a.Reason] = append(alike[a.Reason], a)
		add(a)
	}
	for reason, list := range alike {
		if _, continues := before.alerts[summaryID(reason)]; continues || len(list) > maxAlike {
			summary := list[0]
			summary.ID = summaryID(reason)
			summary.node = ""
			summary.Message = fmt.Sprintf("%d in all, such as %s: %s", len(list), summary.Object, summary.Message)
			summary.Object = "many objects"
			add(summary)
		}
	}
}

func alertOf(f *overview.Finding) alert {
	identity := []string{f.Step.Cluster, f.Object(), f.Reason, string(f.Severity), f.Step.Node}
	if f.Step.Node != "" {
		identity = append(identity, f.Step.Resource, f.Step.Detail) // a host can have the problem several times
	}
	if f.Reason == problem.PortUnreachable {
		identity = []string{f.Step.Cluster, f.Reason, f.Step.Detail} // another host probes after a move
	}
	a := alert{urgency: problem.Urgency(f.Urgency), node: f.Step.Node, Alert: receiver.Alert{
		ID: idOf(identity...), Status: receiver.Firing, Severity: problem.Severity(f.Severity), Reason: f.Reason,
		Object: f.Object(), Message: f.Message, Risk: f.Risk, Next: f.Next,
	}}
	if f.Since != nil && f.Kind != "ResourceGroup" { // a group's time is that of its state
		a.Since = f.Since.Time
	}
	return a
}

// aboutNode is a finding that `status` cannot have.
func aboutNode(o *snapshot.Objects, node string, d *problem.Definition, message string) overview.Finding {
	step := problem.Step{Template: d.AdviceFor(o.Standalone()), Cluster: o.Name, Node: node}
	return overview.Finding{
		Severity: overview.Severity(d.Severity), Kind: "Node", Name: node, Reason: d.Code, Message: message,
		Risk: d.Risk, Next: step.Text(), Step: overview.Step(step), Urgency: string(d.Urgency),
	}
}

// setEvents collects the recent failovers and fencings.
func (p *picture) setEvents(o *snapshot.Objects, now time.Time) {
	p.events = map[string]event{}
	add := func(node string, d *problem.Definition, what string, at time.Time) {
		if now.Sub(at) > eventLifetime {
			return
		}
		id := idOf(o.Name, d.Code, node)
		if _, known := p.events[id]; !known {
			e := event{alertOf(new(aboutNode(o, node, d, ""))).Alert, map[string]time.Time{}}
			e.ID = id
			e.Status = receiver.Event
			p.events[id] = e
		}
		p.events[id].times[what] = at.Truncate(time.Second) // as the API stores it
	}
	for _, g := range o.Groups {
		if f := g.Status.LastFailover; f != nil && f.Time != nil && f.To != "" {
			what := fmt.Sprintf("%s failed over from %s to %s (%s)", snapshot.Key(g), f.From, f.To, f.Reason)
			add(f.From, problem.Group.Find("GroupsFailedOver"), what, f.Time.Time)
			for _, lost := range earlierLosses(g) {
				what := fmt.Sprintf("%s failed over from %s (%s)", snapshot.Key(g), lost.Node, lost.Kind)
				add(lost.Node, problem.Group.Find("GroupsFailedOver"), what, lost.Time.Time)
			}
		}
	}
	for _, n := range o.Nodes {
		for _, f := range cmp.Or(n.Status.Agent, &v1alpha1.AgentStatus{}).Fencings {
			if f.State == v1alpha1.FencingFenced && f.Time != nil {
				add(f.Node, problem.Node.Find("PowerFenced"), n.Name+" has powered off "+f.Node, f.Time.Time)
			}
		}
	}
}

// earlierLosses returns the lost hosts whose failover a later one has replaced in the group's status.
func earlierLosses(g *v1alpha1.ResourceGroup) []v1alpha1.GroupFailure {
	last := g.Status.LastFailover
	return slices.DeleteFunc(slices.Clone(g.Status.Failures), func(f v1alpha1.GroupFailure) bool {
		return f.Kind != v1alpha1.FailureNodeDown || f.Node == last.From || f.Time.After(last.Time.Time)
	})
}

// changedRecently reports whether any group's state is younger than settleTime.
func changedRecently(groups []*v1alpha1.ResourceGroup, now time.Time) bool {
	return slices.ContainsFunc(groups, func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.Since != nil && now.Sub(g.Status.Since.Time).Abs() < settleTime
	})
}

// after returns the alert about what has happened after a time, and when the first of that happened. The alert's own
// time is that of the last.
func (e event) after(told time.Time) (a receiver.Alert, first time.Time) {
	const shown = 5
	a = e.Alert
	var list []string
	for what, at := range e.times {
		if !at.After(told) {
			continue
		}
		list = append(list, what)
		a.Since = later(a.Since, at)
		if first.IsZero() || at.Before(first) {
			first = at
		}
	}
	slices.Sort(list)
	if len(list) > shown {
		list = append(list[:shown], fmt.Sprintf("and %d more", len(list)-shown))
	}
	a.Message = strings.Join(list, "; ")
	return a, first
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
