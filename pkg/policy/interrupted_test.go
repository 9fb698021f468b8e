package policy_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy/polictest"
)

// staysOnline runs the script on three nodes, with and without hand-overs, and wants every group online at its end.
func staysOnline(t *testing.T, script ...string) {
	t.Helper()
	for _, handOver := range []string{"no", "yes"} {
		env := polictest.NewEnv()
		lines := slices.Concat([]string{"cluster hand-over=" + handOver, "node a b c"}, script, []string{"run"})
		all := strings.Join(lines, "; ")
		for line := range strings.SplitSeq(all, "; ") {
			if _, err := env.Do(line); err != nil {
				t.Fatalf("%s: %s: %v", all, line, err)
			}
			if wrong := env.World.Check(); len(wrong) > 0 {
				t.Fatalf("%s: %s: %v", all, line, wrong)
			}
		}
		s := env.World.Snapshot()
		for _, g := range s.Groups {
			if g.State != model.GroupOnline {
				t.Fatalf("%s: %s is %s", all, g.Key.Name, g.State)
			}
			// Unlike the agents of these tests, a real one would not start the group there.
			owner := s.Nodes[g.Assignment.ID-1]
			possible := g.PossibleOwners == nil || slices.Contains(g.PossibleOwners, owner.Name)
			if owner.Maintenance || owner.CannotRecord || !possible {
				t.Fatalf("%s: %s is left on %s", all, g.Key.Name, owner.Name)
			}
		}
	}
}

// progress is how far policy and the agents get between two events.
var progress = []string{"tick 1s", "apply", "apply; act", "apply; act; apply", "run"}

func TestDrainingEveryNodeStopsNoGroup(t *testing.T) {
	const groups = "group web preferred=(a,b,c); group db preferred=(b,a); group report priority=1000; " +
		"set report depends=(db); group cache; set cache with=(web); run"
	for _, order := range []string{"abc", "acb", "bac", "bca", "cab", "cba"} {
		drain := func(i int) string { return "drain " + order[i:i+1] }
		for _, first := range progress {
			for _, second := range progress {
				staysOnline(t, groups, drain(0), first, drain(1), second, drain(2))
			}
		}
	}
}

func TestInterruptedMoveStopsNoGroup(t *testing.T) {
	const group = "group web preferred=(a,b) requests=(cpu:600); run; pause c"
	begins := []string{
		"drain a; apply",
		"set a capacity=(cpu:100); drain a; apply",
		"move web b; apply; pause a",
		"move web b; apply; set a quarantined=yes",
	}
	interruptions := []string{
		"drain b", "pause b", "kill b", "reboot b; drain b", "drain b; set b force-drain=yes", "set b maintenance=yes",
		"set b quarantined=yes", "set b incompatible=yes", "set b cannot-record=yes", "set b capacity=(cpu:100)",
		"set web possible=(a,c)", "move web c; drain b",
	}
	for _, begin := range begins {
		for _, interruption := range interruptions {
			staysOnline(t, group, begin, interruption)
			staysOnline(t, group, begin, "act", interruption)
		}
	}
}
