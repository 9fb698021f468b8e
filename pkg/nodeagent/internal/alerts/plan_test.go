package alerts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/receiver"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// timeline runs a planner second by second.
type timeline struct {
	planner
	picture picture
	now     time.Time
	// messages are those sent, each as the status and reason of its alerts.
	messages []string
}

func newTimeline() *timeline {
	return &timeline{planner: planner{lowest: problem.Warning, told: ledger{}}, now: time.Unix(1e9, 0), picture: picture{complete: true}}
}

func (l *timeline) pass(d time.Duration, findings ...overview.Finding) {
	before := l.picture
	l.picture.setAlerts(findings, &before, l.now)
	for end := l.now.Add(d); l.now.Before(end); l.now = l.now.Add(time.Second) {
		l.told.prune(l.now)
		if entries := l.plan(&l.picture, l.now); entries != nil {
			l.told.merge(entries)
			l.messages = append(l.messages, describe(entries.alerts()))
		}
	}
}

func describe(list []receiver.Alert) string {
	var parts []string
	for _, a := range list {
		parts = append(parts, a.Status+" "+a.Reason)
	}
	return strings.Join(parts, ", ")
}

func want(t *testing.T, got *[]string, messages ...string) {
	t.Helper()
	if !slices.Equal(*got, messages) {
		t.Fatalf("got %q, want %q", *got, messages)
	}
	*got = nil
}

var (
	down = aboutNode(&snapshot.Objects{}, "a", problem.Node.Find("NodeDown"), "")
	full = aboutNode(&snapshot.Objects{}, "a", problem.Host.Find("StateDiskFull"), "")
)

func TestReminderAndRecovery(t *testing.T) {
	l := newTimeline()
	l.pass(5*time.Second, full)
	l.pass(time.Minute)
	want(t, &l.messages)
	l.pass(50*time.Hour, full)
	l.pass(time.Minute)
	const firing = "firing StateDiskFull"
	want(t, &l.messages, firing, firing, firing, "resolved StateDiskFull")
}

func TestNoRecoveryWithoutEvidence(t *testing.T) {
	l := newTimeline()
	l.pass(15*time.Second, full)
	l.picture.absent = map[string]bool{"a": true}
	l.pass(5*time.Second, down)
	want(t, &l.messages, "firing StateDiskFull", "firing NodeDown")
	l.pass(time.Hour, down)
	l.picture.absent, l.picture.doubtful = nil, l.picture.absent
	l.pass(time.Minute)
	l.picture.doubtful, l.picture.complete = nil, false
	l.pass(time.Minute)
	want(t, &l.messages, "resolved NodeDown")
}

func TestFlappingIsDamped(t *testing.T) {
	l := newTimeline()
	for range 24 * 60 {
		l.pass(10*time.Second, down)
		l.pass(50 * time.Second)
	}
	if len(l.messages) > 10 || l.messages[len(l.messages)-1] != "firing NodeDown" {
		t.Errorf("got %q", l.messages)
	}
}

func TestForgottenMaintenance(t *testing.T) {
	l := newTimeline()
	maintenance := aboutNode(&snapshot.Objects{}, "a", problem.Node.Find("Maintenance"), "")
	l.pass(20*time.Minute, maintenance)
	want(t, &l.messages)
	l.pass(20*time.Minute, maintenance)
	want(t, &l.messages, "firing Maintenance")
}

func TestSlowFailoverOfManyGroups(t *testing.T) {
	l := newTimeline()
	findings, o := []overview.Finding{down}, &snapshot.Objects{}
	for i := range 1000 {
		findings = append(findings, overview.Finding{Name: fmt.Sprint(i), Reason: "Offline", Severity: "Error", Urgency: "Normal"})
	}
	for len(findings) > 1 {
		g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint(len(findings))}}
		g.Status.LastFailover = &v1alpha1.FailoverRecord{From: "a", To: "b", Time: &metav1.Time{Time: l.now}}
		o.Groups = append(o.Groups, g)
		l.picture.setEvents(o, l.now)
		l.pass(time.Second, findings...)
		findings = findings[:len(findings)-25]
	}
	l.pass(time.Hour, down)
	want(t, &l.messages, "firing NodeDown, firing Offline, event GroupsFailedOver", "event GroupsFailedOver, resolved Offline")
}

func TestBlockedPortOutlastsAMove(t *testing.T) {
	probedBy := func(node string) overview.Finding {
		return aboutNode(&snapshot.Objects{}, node, problem.Host.Find(problem.PortUnreachable), "")
	}
	l := newTimeline()
	l.pass(time.Minute, probedBy("b"))
	moved := []*v1alpha1.ResourceGroup{{}}
	moved[0].Status.Since = &metav1.Time{Time: l.now}
	l.picture.unprobed = changedRecently(moved, l.now)
	l.pass(time.Minute)
	l.picture.unprobed = changedRecently(moved, l.now)
	l.pass(time.Minute, probedBy("c"))
	want(t, &l.messages, "firing PortUnreachable")
	l.pass(time.Minute)
	want(t, &l.messages, "resolved PortUnreachable")
}

func TestTwoFailoversInARow(t *testing.T) {
	l := newTimeline()
	at := metav1.NewTime(l.now)
	g := &v1alpha1.ResourceGroup{}
	g.Status.Failures = []v1alpha1.GroupFailure{{Kind: v1alpha1.FailureNodeDown, Node: "a", Time: at}}
	g.Status.LastFailover = &v1alpha1.FailoverRecord{From: "c", To: "b", Time: &at}
	l.picture.setEvents(&snapshot.Objects{Groups: []*v1alpha1.ResourceGroup{g}}, l.now)
	l.pass(time.Hour)
	want(t, &l.messages, "event GroupsFailedOver, event GroupsFailedOver")
}

func TestFrozenFormats(t *testing.T) {
	frozen.JSON[clusterstate.Note[map[string]ledger]](t, "wire/"+clusterstate.ExchangeChannel+".json")
	frozen.JSON[saved](t, "state/"+FileName)
}
