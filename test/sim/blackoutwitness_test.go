package sim

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// hideWitness cuts all links and the path to the witness until every host waits in its view.
func (s *script) hideWitness() {
	s.CutAll()
	s.witness().hung[0] = true
	s.pass(3 * time.Second)
}

// rebootDuringBlackout reboots host 1 of two, which would normally take the witness. The network returns before the witness does.
func rebootDuringBlackout(seed uint64) *script {
	s := newScript(Options{Seed: seed, Nodes: 2, Witness: true, WitnessOnly: true, Blackout: freezeTimeout})
	s.hideWitness()
	s.Host(1).PowerOff()
	s.Host(1).PowerOn()
	s.Heal()
	s.pass(10 * time.Second)
	s.expect(s.Host(2).Status().Blackout, "host 2 gave up, although no new view could have quorum")
	return s
}

func rebootedTaker(seed uint64) error {
	s := rebootDuringBlackout(seed)
	s.Calm()
	s.await(3*time.Second, "host 2 resumes", s.acting(2))
	s.await(3*time.Second, "one view", s.whole)
	s.survivors(2)
	return s.result()
}

func TestR14aRebootedMemberIsNotTheTaker(t *testing.T) { eachSeed(t, 10, rebootedTaker) }

// Hosts 2 and 3 hear host 1, but it hears nobody, so the witness would not give it quorum.
func TestR14aUnconnectedMemberIsNotTheTaker(t *testing.T) {
	eachSeed(t, 10, func(seed uint64) error {
		s := newScript(Options{Seed: seed, Nodes: 4, Witness: true, Blackout: freezeTimeout})
		s.hideWitness()
		s.Calm()
		s.Host(4).PowerOff()
		for _, id := range []model.NodeID{2, 3} {
			s.CutOneWay(id, 1, -1)
		}
		s.await(3*time.Second, "hosts 2 and 3 resume", s.acting(2, 3))
		return s.result()
	})
}

// Only the rebooted host reaches the witness, and it needs a new view to take it.
func TestR14YieldsToANodeThatReachesTheWitness(t *testing.T) {
	eachSeed(t, 10, func(seed uint64) error {
		s := rebootDuringBlackout(seed)
		s.Calm()
		s.witness().hung[2] = true
		s.await(8*time.Second, "one view", s.whole)
		s.survivors()
		return s.result()
	})
}

// In this storm a node outside the kept view holds the witness in a view whose number is spent. It defends the witness and cannot act.
func TestR14YieldsToAHolderThatCannotAct(t *testing.T) {
	const seed = 4948
	if err := storm(seed, blackoutWeights(), true, nil); err != nil {
		t.Fatal(err)
	}
}
