//go:build mutation

package cluster

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/decision"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/sim"
)

var mutantSeeds = flag.Uint64("sim.mutant-seeds", 3, "number of seeds with which each mutant's scenario runs")

// toggle switches a rule off, and returns the function that switches it on again.
type toggle func() (restore func())

func off[R ~string](disabled *R, rule R) toggle {
	return func() func() {
		if *disabled != "" {
			panic("two rules share one switch")
		}
		*disabled = rule
		return func() { *disabled = "" }
	}
}

// mutant is a build without one rule.
type mutant struct {
	name     string
	scenario scenario
	// violates is the invariant or rule that the scenario must report; " or " separates alternatives.
	violates string
	rule     toggle
	// backups are other layers that would hide the absence of the rule.
	backups []toggle
}

func without(rule toggle, name string, sc scenario, violates string, backups ...toggle) mutant {
	return mutant{name: name, scenario: sc, violates: violates, rule: rule, backups: backups}
}

func inSimulation(r rule) toggle              { return off(&disabled, r) }
func inPolicy(r policy.Rule) toggle           { return off(&policy.Disabled, r) }
func inLifecycle(r lifecycle.Rule) toggle     { return off(&lifecycle.Disabled, r) }
func inReservation(r reservation.Rule) toggle { return off(&reservation.Disabled, r) }

// Switches that several mutants use.
var (
	noGuardian      = inSimulation(ruleGuardian)
	noRecall        = inSimulation(ruleRecall)
	noRollCall      = inPolicy(policy.RuleRollCall)
	noRelease       = inPolicy(policy.RuleReleased)
	noJournalStatus = off(agentsim.JournalDisabled, agentsim.RuleShown)
	noAnnouncements = off(&autonomy.Disabled, autonomy.RuleTold)
	noTrace         = off(agentsim.GroupsDisabled, agentsim.RuleUntraced)
	noGate          = off(agentsim.GateDisabled, agentsim.RuleMembers)
	noStepIn        = off(&autonomy.Disabled, autonomy.RuleStepIn)
	noGiveUp        = off(&autonomy.Disabled, autonomy.RuleGiveUp)
	noReissue       = off(&autonomy.Disabled, autonomy.RuleReissue)

	noOwnAnnouncement = off(&autonomy.Disabled, autonomy.RuleAnnounced)
)

func restored(name string) scenario { return restoreScenario(restoreCases[name]) }

var mutants = []mutant{
	without(inPolicy(policy.RuleSaid), "O1 Offline counts as released", ownerLost(bareProcess), "S1", noTrace),
	without(noRelease, "O1 an old report counts as released", unreportedStart, "S1"),
	without(inPolicy(policy.RuleListed), "O2 only the last owner is listed", handOvers["earlier owner lost"], "S1", noTrace),
	// With some seeds, the early start even overlaps with the lost host's copy, and S1 ends the scenario first.
	without(noTrace, "O13 only listed hosts are awaited",
		successorLags(1300*time.Millisecond, func(*stage) {}), "O4 or S1"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleStop), "O3 a generation ends without a stop", quorumLost, "S4", noGuardian),
	without(inLifecycle(lifecycle.RuleWait), "O4 no wait for processes", ownerLost(bareProcess), "S1"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleActing), "O4 the wait begins before acting", viewBeforeQuorum, "O4"),
	without(inSimulation(ruleSwap), "O5 no compare-and-swap", twoLeadingManagers, "S5"),
	without(noRecall, "O6 managers forget reports", reportErased, "S5", noRollCall),
	without(inSimulation(ruleFloors), "O7 stored epochs are not reported", epochOnlyOnDisk, "O7"),
	without(inPolicy(policy.RuleOutranked), "O7 a late status outranks the owner", lateStatuses["owner"].scenario(), "L1"),
	without(inPolicy(policy.RuleOutranked), "O7 a late status outranks a member", lateStatuses["member"].scenario(), "L1"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleLease), "O8 no lease check", frozenBeforeStart, "S5", noGuardian),
	without(noGuardian, "O11 no guardian", agentDies, "S4"),
	without(inPolicy(policy.RuleNamesake), "O11 no wait for a deleted namesake", recreatedWhileRunning, "S1"),
	without(inLifecycle(lifecycle.RuleAllDisks), "O12 disks are not all reserved first", secondDiskUnreachable, "S6"),
	without(inReservation(reservation.RulePreempt), "O13 no preemption", ownerLost(withDisk), "S1"),
	without(inSimulation(ruleParked), "O15 a stop releases the disk", queuedWriteAfterStop, "S2"),
	without(inSimulation(ruleAbort), "O16 preemption without abort", lateWrite, "S2"),
	without(inReservation(reservation.RuleInUse), "O17 a disk in use is acquired again", newEpochAfterPreemption, "S2"),
	without(inReservation(reservation.RuleStale), "O20 a newer key is preempted", delayedReservation, "S5", noRelease),
	without(inLifecycle(lifecycle.RuleProtected), "O22 every group is frozen", isolatedWithBareProcess, "S1"),
	without(noRollCall, "O24 no roll call, new managers", restored("O24 new managers wait for the owner"), "S5"),
	without(noRollCall, "O24 no roll call, running manager", restored("O24 a running manager waits for the owner"), "S5", noRecall),
	without(noRollCall, "O24 no roll call, re-created group", restored("O24 the backup predates the re-creation of the group"), "S1"),
	without(inPolicy(policy.RuleAbsent), "O25 a silent node needs no proof", restored("O25 a silent owner is lost"), "S1"),
	without(inPolicy(policy.RuleAdoptedStays), "O26 an adopted group fails back", restored("O26 failback does not undo the move"), "S8"),
	without(inPolicy(policy.RuleHandOver), "O49 no hand-over", handOvers["without the API"], "O49"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleReady), "O49 no wait for the successor", handOvers["late successor"], "S14"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleStopFirst), "O49 the release precedes the stop", handOvers["slow stop"], "S1"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleAwaitRelease), "O49 no wait for the release", handOvers["slow stop"], "S1"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleExactRelease), "O49 any release counts", handOvers["repeated release"], "S1"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleOnlyRelease), "O49 a death counts as a release", handOvers["former owner lost"], "S1"),
	without(inPolicy(policy.RuleStay), "O49 a dead successor stops the group", handOvers["successor dead before the request"], "O49"),
	without(inPolicy(policy.RuleFormerOwner), "O49 a cancellation forgets the owner", handOvers["successor lost before the release"], "S1"),
	without(inPolicy(policy.RuleSuccessor), "O49 a cancellation forgets the successor", handOvers["successor lost after its start"], "S1"),
	without(inPolicy(policy.RuleLostOwner), "O49 a move forgets a lost owner", handOvers["earlier owner lost"], "S1", noTrace),
	without(off(agentsim.GroupsDisabled, agentsim.RuleNewestEpoch), "O49 a release ignores a higher epoch",
		handOvers["restored withdrawal"], "S1"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleOwnRelease), "O70 an assignment starts the image", migrations["resumed and assigned"], "O70"),
	without(off(agentsim.GroupsDisabled, agentsim.RulePausedSince), "O70 a resumed guest is released", migrations["resumed and released"], "O70"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleLateRelease), "O70 no wait for a late release", migrations["policy overtakes the release"], "O70"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleImageFirst), "O71 no wait for the image", migrations["image rejected"], "O71"),
	without(inPolicy(policy.RuleNoCancel), "O71 policy cancels a migration", migrations["another move at the switch"], "O71"),
	without(inSimulation(ruleImageWatched), "O72 the guardian overlooks an image", migrations["target's agent hangs"], "O72"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleNoRestart), "O73 a failed migration restarts the guest", migrations["deadline"], "O73"),
	without(inPolicy(policy.RuleOnlyLive), "O73 a move without a hand-over", migrations["earlier owner unproven"], "O73"),
	without(inPolicy(policy.RuleMigrationRetry), "O73 a drain retries at once", migrations["failing drain"], "O73"),
	without(inPolicy(policy.RuleMigrationLimit), "O74 no limit per host", migrations["drain of five guests"], "O74"),

	without(off(&membership.Disabled, membership.R7), "R7 any grant counts for acting", oneLinkDown, "S3"),
	without(off(&membership.Disabled, membership.R17), "R17 a full disk blocks the journal", blockedBy("fulldisk", 2), "L2"),
	without(off(&membership.Disabled, membership.R17), "R17 a firewall blocks the journal", blockedBy("tcp", 1), "L2"),
	without(off(&membership.Disabled, membership.R17), "R17 a member cannot answer the roll call", blockedBy("apicut", 2), "L2"),
	without(off(&membership.Disabled, membership.R17Return), "R17 a needed voter stays away", excludedVoter, "L2"),
	without(off(&membership.Disabled, membership.R17Spare), "R17 a voter without a disk stays away", voterWithoutDisk("hungdisk"), "L2"),
	without(off(&membership.Disabled, membership.R17OtherEnd), "R17 neither end of a connection leaves", otherEnd, "L2"),
	without(off(&membership.Disabled, membership.R17Patience), "S14 slow hosts exclude each other", failoverOnSlowDisks(5, 4500), "S14"),
	without(off(agentsim.JournalDisabled, agentsim.RuleGain), "S14 an exclusion gains nothing", idleJournal, "S14"),
	without(off(agentsim.JournalDisabled, agentsim.RuleCost), "S14 the only possible owner leaves", evenTrade, "S14"),
	without(off(agentsim.JournalDisabled, agentsim.RuleRelay), "S14 an old status counts as an outage", losesAPIDuringMove(2, false, false), "S14"),
	without(off(agentsim.GroupsDisabled, agentsim.RuleDecline), "S14 the owner gives up waiting", unreadySuccessor(false, func(*stage) {}), "S14"),
	without(inLifecycle(lifecycle.RuleViewFirst), "R10 an outdated assignment is applied", assignedBeforeActing, "S5"),
	without(inSimulation(ruleAddresses), "S4 no address lease", ownerLost(withAddress), "S1"),
	without(inPolicy(policy.RuleAffinity), "S7 the manager ignores affinity", placementCases["affinity"].scenario(false), "S7"),
	without(inPolicy(policy.RuleAffinity), "S7 autonomy ignores affinity", placementCases["affinity"].scenario(true), "S7"),
	without(inPolicy(policy.RuleSelector), "S7 the manager ignores the node selector", placementCases["selector"].scenario(false), "S7"),
	without(inPolicy(policy.RuleSelector), "S7 autonomy ignores the node selector", placementCases["selector"].scenario(true), "S7"),
	without(inPolicy(policy.RuleSite), "S7 the manager ignores the current site", placementCases["site"].scenario(false), "S7"),
	without(inPolicy(policy.RuleSite), "S7 autonomy ignores the current site", placementCases["site"].scenario(true), "S7"),
	without(inPolicy(policy.RuleClass), "S7 the manager ignores a required class", placementCases["class"].scenario(false), "S7"),
	without(inPolicy(policy.RuleClass), "S7 autonomy ignores a required class", placementCases["class"].scenario(true), "S7"),

	without(off(&autonomy.Disabled, autonomy.RuleWait), "J1 a session opens at once", briefAPIOutage, "J1"),
	without(noAnnouncements, "J2 the journal ignores announcements", returnsOutsideSession, "S5", noGate, noJournalStatus),
	without(noGate, "J2 the gate ignores announcements", returnsOutsideSession, "S5", noAnnouncements, noJournalStatus),
	without(noOwnAnnouncement, "J2 a decision precedes its announcement, full disk", joinsUnannouncedSession(sim.DiskFault{Fails: true}), "S1"),
	without(noOwnAnnouncement, "J2 a decision precedes its announcement, slow disk", joinsUnannouncedSession(sim.DiskFault{Delay: 8 * time.Second}), "S1"),
	without(off(&autonomy.Disabled, autonomy.RuleJoined), "J3 no wait for all members", ownerCannotJoin, "S1"),
	without(off(&autonomy.Disabled, autonomy.RuleJump), "J4 epochs do not jump", bothDecide, "S5"),
	without(off(&autonomy.Disabled, autonomy.RuleLost), "J5 a lost journal is forgotten", journalLeavesView, "S1"),
	without(off(&autonomy.Disabled, autonomy.RuleUnreported), "J6 absent nodes need no proof", unknownOwnerLost, "S1", noTrace),
	without(off(agentsim.JournalDisabled, agentsim.RuleFeed), "J7 a member joins with an old report", appliedJustBeforeJoining, "S1",
		noTrace, off(agentsim.CoreDisabled, agentsim.RuleNews)),
	without(noJournalStatus, "J8 the journal is not replayed", failoverDuringOutage, "L1"),
	without(off(&decision.Disabled, decision.RuleHeard), "J8 a deletion waits for no reporter", deletedDuringSession, "O11"),
	without(off(&replica.Disabled, replica.RuleNewerView), "J8 the replay overwrites a newer view", entryOnOneDisk, "S1", noReissue),
	without(off(&autonomy.Disabled, autonomy.RuleRead), "J9 the witness is not read", onlyTheWitnessKnows, "S1"),
	without(off(&autonomy.Disabled, autonomy.RuleKept), "J9 no wait for the witness", journalNotOnWitness, "S5"),
	without(noStepIn, "J12 no step-in, no managers", controlPlaneScenario(withoutManagers), "L1"),
	without(noStepIn, "J12 no step-in, read-only API", controlPlaneScenario(withReadOnlyAPI), "L1"),
	without(noStepIn, "J12 no step-in, no replay", controlPlaneScenario(withUnreplayedJournal), "L1"),
	without(noGiveUp, "J13 no giving up, full disk", controlPlaneScenario(withFullDisk), "L1", off(&membership.Disabled, membership.R17)),
	without(noGiveUp, "J13 no giving up, blocked mesh", controlPlaneScenario(withBlockedMesh), "L1"),
	without(off(agentsim.JournalDisabled, agentsim.RuleLastView), "J14 the journal's view is hidden", controlPlaneScenario(withUninformedManager), "S1"),
	without(off(&autonomy.Disabled, autonomy.RuleJump), "J15 members get no epoch jump", membersInConflict, "S5"),
	without(off(&replica.Disabled, replica.RuleMerge), "J15 the replay overwrites members", membersInConflict, "S5"),
	without(noReissue, "J18 an uncommitted entry ignores a member", uncommittedEntryReturns, "S1"),
	without(noReissue, "J18 an uncommitted entry ignores a lost node", uncommittedEntryReturnsAfterLoss, "S1", noTrace),
	without(off(&autonomy.Disabled, autonomy.RuleStarting), "J18 an uncommitted entry ignores the merged copy", mergedCopyNamesAnotherOwner, "S1"),
}

// formerBugs switch off the fixes of bugs that random storms needed thousands of seeds to find. TestSearchStrength must find them.
var formerBugs = []mutant{
	{name: "R12a an ended generation resumes", rule: off(&membership.Disabled, membership.R12a)},
	{name: "O11 an adopted group starts unwatched", rule: inLifecycle(lifecycle.RuleWatched)},
	{name: "O11 the manager overlooks a deleted group", rule: inSimulation(ruleReported)},
}

// TestMutants requires of each mutant's scenario, with every seed, that it passes on the real code, passes without the backups alone,
// and reports the expected violation without the rule.
func TestMutants(t *testing.T) {
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			var found error
			for seed := *firstFlag; seed < *firstFlag+*mutantSeeds && !t.Failed(); seed++ {
				found = m.try(t, seed)
			}
			if !t.Failed() {
				t.Log(found)
			}
		})
	}
}

func (m mutant) try(t *testing.T, seed uint64) (violation error) {
	if err := m.scenario.play(seed, true); err != nil {
		t.Errorf("seed %d, real code: %v", seed, err)
	}
	for _, backup := range m.backups {
		defer backup()()
	}
	if len(m.backups) > 0 {
		// A cluster that lacks a rule need not recover.
		if err := m.scenario.play(seed, false); err != nil {
			t.Errorf("seed %d, without the backups alone: %v", seed, err)
		}
	}
	defer m.rule()()
	violation = m.scenario.play(seed, false)
	if violation == nil || !slices.Contains(strings.Split(m.violates, " or "), Invariant(violation)) {
		t.Errorf("seed %d, mutant: got %v, want a violation of %s", seed, violation, m.violates)
	}
	return violation
}
