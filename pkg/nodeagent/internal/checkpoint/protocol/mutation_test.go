//go:build mutation

package protocol

import "testing"

// firstSeed shortens the search for the mutants that few storms detect.
var firstSeed = map[rule]uint64{ruleSameView: 480}

func TestMutation(t *testing.T) {
	for name, c := range map[string]struct {
		rule     rule
		scenario func() *world
	}{
		"fence": {ruleFence, lateSaveMeetsFullDisk}, "stopped": {ruleStopped, lateSaveWithoutSuccessor},
		"deposit": {ruleDeposit, slowWitness}, "content": {ruleContent, fullWitness},
		"erased": {ruleInSync, erasedReplica}, "reverted": {ruleInSync, revertedReplica},
		"volatile": {ruleVolatile, volatileSurvivor},
		"setting":  {ruleSetting, votesBecomeDynamic}, "stale": {ruleStale, func() *world { return staleRecord(1) }},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() { disabled = "" }()
			if disabled = c.rule; c.scenario().violation == "" {
				t.Errorf("the scenario does not detect the absence of %s", c.rule)
			}
		})
	}
	for name, r := range map[string]rule{
		"members": ruleMembers, "voters": ruleVoters, "evidence": ruleEvidence, "rejoin": ruleRejoin, "view": ruleSameView,
		"order": ruleOrder, "local": ruleLocal,
	} {
		t.Run(name, func(t *testing.T) {
			defer func() { disabled = "" }()
			for i := range uint64(2000) {
				seed := firstSeed[r] + i
				disabled = r
				violation := storm(seed).violation
				if violation == "" {
					continue
				}
				t.Logf("seed %d: %s", seed, violation)
				disabled = ""
				if violation := storm(seed).violation; violation != "" {
					t.Errorf("the seed also fails with all rules: %s", violation)
				}
				return
			}
			t.Errorf("no storm detects the absence of %s", r)
		})
	}
}
