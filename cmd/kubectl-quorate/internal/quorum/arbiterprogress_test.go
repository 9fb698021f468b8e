package quorum

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

func TestArbiterWaitsForTheStatusOfTheNewRecord(t *testing.T) {
	o := decisiontest.Large(2, 1)
	_, reporter := o.Published()
	reporter.Status.Agent.RecordNumber = 2
	reporter.Status.Agent.Voters = []int32{1, 2}
	reporter.Status.Agent.WitnessVotes = true

	o.Quorum = &v1alpha1.QuorumConfig{}
	o.Quorum.Spec.Mode = v1alpha1.QuorumNodeAndArbiterMajority
	o.Quorum.Spec.Witness = &v1alpha1.Witness{Arbiter: &v1alpha1.ArbiterWitness{Interval: &metav1.Duration{Duration: time.Second}}}
	o.Quorum.Status.Witness = &v1alpha1.WitnessStatus{State: v1alpha1.WitnessHeld, Holder: "node-01"}
	plan := &arbiterPlan{before: &v1alpha1.QuorumConfig{}, after: o.Quorum, record: 1}

	if text, done := plan.progress(o, time.Minute); done {
		t.Errorf("the status of the previous record ends the wait with %q", text)
	}

	o.Quorum.Status.Witness.Votes = true
	if text, done := plan.progress(o, time.Minute); !done || !strings.Contains(text, "has a vote") {
		t.Errorf("with a current status, got %q, %t", text, done)
	}
}
