package overview

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

func TestSilence(t *testing.T) {
	now := decisiontest.Now
	for reason, tc := range map[string]struct {
		silence        Silence
		health         Health
		stale, quorate bool
	}{
		"LeaseForbidden": {Silence{Forbidden: true}, Unknown, false, true},
		"ReporterSilent": {Silence{Reporter: now}, Unhealthy, true, false},
		"ManagerSilent":  {Silence{Manager: now, ReporterAlive: true}, Unknown, true, true},
		"APIUnreachable": {Silence{API: now}, Unknown, true, false},
	} {
		t.Run(reason, func(t *testing.T) {
			o := large(3, 30)
			o.Quorum.Status.VotesPresent = 3
			v := Of(o, Options{Now: now, Silence: tc.silence})
			if v.Health != tc.health || v.Stale != tc.stale || v.Quorum.Quorate != tc.quorate || v.Findings[0].Reason != reason {
				t.Errorf("got %+v", v)
			}
			var text strings.Builder
			if err := v.Write(&text, Style{Now: now}); err != nil {
				t.Fatal(err)
			}
			for _, claim := range []string{" Up ", " Online ", "tolerates", "of them Ready"} {
				if strings.Contains(text.String(), claim) == tc.stale {
					t.Errorf("stale is %t; check %q in:\n%s", tc.stale, claim, &text)
				}
			}
			if tc.stale && (v.Nodes[0].LastKnownState != "Up" || v.Groups[0].LastKnownState != "Online") {
				t.Errorf("last known states: %+v, %+v", v.Nodes[0], v.Groups[0])
			}
			if tree := CurrentTrees(o, tc.silence)[0]; (tree.State == "Unknown") != tc.stale || (tree.Resources[0].State == "Unknown") != tc.stale {
				t.Errorf("tree: %+v", tree)
			}
		})
	}
}

func TestSilentBalancer(t *testing.T) {
	b := CurrentBalancers(balanced(), Silence{Manager: decisiontest.Now})[0]
	if m := b.Members[0]; !b.Findings[0].HidesHealth() || m.State != "Unknown" || m.Connections != nil || m.Shares[0].Percent != 0 {
		t.Errorf("got %+v", b)
	}
}

func TestUnrecordedDecisions(t *testing.T) {
	o := large(3, 30)
	opts := Options{Now: decisiontest.Now}
	if v := Of(o, opts); v.Health != Healthy {
		t.Fatalf("without a journal: %s, %+v", v.Health, v.Findings)
	}
	o.Nodes[0].Status.Agent.Journal = &v1alpha1.AgentJournal{Pending: true}
	if v := Of(o, opts); v.Health != Unknown || v.Findings[0].Reason != "DecisionsNotRecorded" {
		t.Errorf("from the API: %s, %+v", v.Health, v.Findings)
	}
	if tree := CurrentTrees(o, Silence{})[0]; tree.Reason != "DecisionsNotRecorded" || tree.Message == "" {
		t.Errorf("tree: %+v", tree)
	}
	failed := GroupTree{Message: "the disk is missing"}
	failed.Reason = "Failed"
	failed.addNotice(&Finding{Reason: "DecisionsNotRecorded", Message: "not recorded"})
	if failed.Reason != "Failed" || failed.Message != "the disk is missing; not recorded" {
		t.Errorf("tree of a failed group: %+v", failed)
	}
	withBalancer := balanced()
	withBalancer.Nodes = o.Nodes
	findings := CurrentBalancers(withBalancer, Silence{})[0].Findings
	if len(findings) == 0 || findings[len(findings)-1].Reason != "DecisionsNotRecorded" {
		t.Errorf("balancer: %+v", findings)
	}
	opts.Silence.Host = o.Nodes[0].Name
	if v := Of(o, opts); len(v.Findings) != 1 || v.Findings[0].Reason != "APIDown" {
		t.Errorf("from a host, which knows its journal: %+v", v.Findings)
	}
}
