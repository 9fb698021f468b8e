package audit

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// A member that cannot reach the API server cannot withdraw its report of a group that has left it.
func TestOutdatedReportIsNoViolation(t *testing.T) {
	for invariant, leaveReportOnC := range map[string]func(*world){
		"S1": func(w *world) {
			w.node("c").Status.Agent.Groups = []v1alpha1.AgentGroup{{UID: "group-shop", Epoch: 6, Generation: 1}}
		},
		"S9": func(w *world) {
			w.balance("a", "b", "c")
			report := w.node("c").Status.Agent.Groups
			w.drop("c")
			w.clear("c")
			w.node("c").Spec.Availability = v1alpha1.AvailabilityDrained
			w.node("c").Status.Agent.Groups = report
		},
	} {
		t.Run(invariant, func(t *testing.T) {
			w := newWorld(t)
			c := &w.node("a").Status.Agent.View.Members[2]
			leaveReportOnC(w)

			c.ReachesAPI = false
			w.pass(time.Minute)
			w.nothing("while the report cannot be withdrawn")

			c.ReachesAPI = true
			w.pass(time.Minute)
			if !slices.ContainsFunc(w.found, func(f Finding) bool { return f.Invariant == invariant && f.Severity == Violation }) {
				t.Errorf("found %+v, want a violation once the report is current", w.found)
			}
		})
	}
}

func TestHostWithoutAPIIsStillInspected(t *testing.T) {
	w := newWorld(t)
	w.node("a").Status.Agent.View.Members[2].ReachesAPI = false
	w.run("c", w.of("shop")[1])

	w.pass(time.Minute)
	if !slices.ContainsFunc(w.found, func(f Finding) bool { return f.Invariant == "S1" && f.Severity == Violation }) {
		t.Errorf("found %+v, want a violation for the address on two hosts", w.found)
	}
}
