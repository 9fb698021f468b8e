package override

import (
	"net"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/quorum"
)

// withoutQuorum is the state of b, which has never heard a, and hears c.
func withoutQuorum(voters ...model.NodeID) *state.Snapshot {
	s := &state.Snapshot{Settings: &state.Settings{NodeName: "b", Self: 2, Nodes: []state.NodeSettings{
		{ID: 1, Name: "a", Votes: 1}, {ID: 2, Name: "b", Votes: 1}, {ID: 3, Name: "c", Votes: 1},
	}}}
	s.Self = model.Member{ID: 2, Generation: 1}
	s.Committed = quorum.NewRecord(5, 1, voters)
	s.Peers = []membership.PeerStatus{{ID: 1, Silent: true}, {ID: 3, Heard: true}}
	return s
}

func TestAbsenceSaysWhoRanLastOnlyOnEvidence(t *testing.T) {
	neverVotes := withoutQuorum(1)
	neverVotes.Settings.Nodes[1].Votes = 0
	for name, tc := range map[string]struct {
		s       *state.Snapshot
		ranLast bool
	}{
		"this host has lost its vote": {withoutQuorum(1), true},
		"this host still votes":       {withoutQuorum(1, 2, 3), false},
		"this host never votes":       {neverVotes, false},
	} {
		silent, situation := Absence(tc.s)
		if strings.Join(silent, ",") != "a" || strings.Contains(situation, "a ran last") != tc.ranLast {
			t.Errorf("%s: %q: %s", name, silent, situation)
		}
	}
}

func TestCheckGoneNeedsExactlyTheSilentHosts(t *testing.T) {
	for gone, want := range map[string]string{"a": "", "a c": "c is not among", "a b": "b is not among", "a x": "x is not among", "": "a is silent too"} {
		err := CheckGone(withoutQuorum(1), strings.Fields(gone))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: want %q: %v", gone, want, err)
		}
	}

	excluded := withoutQuorum(1)
	excluded.Excluded = true
	if CheckGone(excluded, []string{"a"}) == nil {
		t.Error("a host that the others have excluded may force quorum")
	}
}

func TestSurveyFindsAHostWithoutAnAgent(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	s := withoutQuorum(1)
	s.Settings.Port = uint16(listener.Addr().(*net.TCPAddr).Port)
	want := func(when string, answers bool, probe ...string) {
		t.Helper()
		survey, err := Survey(t.Context(), func() *state.Snapshot { return s }, probe)
		if err != nil || (survey.Answers["a"] != "") != answers || survey.Answers["c"] == "" {
			t.Errorf("%s: %+v, %v", when, survey, err)
		}
	}

	want("without an address", false, "a")
	s.Settings.Nodes[0].Addresses = map[string]string{"hb": "127.0.0.1"}
	want("without a probe", false)
	want("while its port is open", true, "a")
	listener.Close()
	want("while its kernel refuses the connection", true, "a")
}
