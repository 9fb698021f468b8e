package shutdown

import (
	"bufio"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
)

// TestRoll patches two hosts without a witness. The only API server runs on node-a.
func TestRoll(t *testing.T) {
	s := newScene(t, lab.Options{APIOnHosts: 1})
	s.run("failure and abort", nodeA, "", func(s *scene) {
		s.roll("-- false", 2, "the command failed for node-b")
		s.roll("-- true", 1, "use --continue or --abort")
		s.roll("--continue -- false", 2, "the command failed for node-b")
		s.roll("--abort", 0, "resume node-b")
		s.Kubectl("quorate", "resume", nodeB)
	})
	s.run("reboots", nodeA, oneMove, func(s *scene) {
		cmd := s.QuorateCommand("roll", "--settle", "1s", "--nodes", "node-b,node-a", "--reboot", "--", "echo", "patched", "{node}")
		out, err := cmd.StdoutPipe()
		s.Must(err)
		cmd.Stderr = cmd.Stdout
		s.Must(cmd.Start())
		var order []string
		for lines := bufio.NewScanner(out); lines.Scan(); {
			s.Log(lines.Text())
			if host, found := strings.CutPrefix(lines.Text(), "patched "); found {
				order = append(order, host)
				s.rebootLate(host)
			}
		}
		s.Must(cmd.Wait())
		if !slices.Equal(order, []string{nodeB, nodeA}) {
			s.Errorf("the order was %q", order)
		}
		s.roll("--continue -- true", 1, "there is no roll")
	})
}

// rebootLate gives the roll time to go on by mistake, and then reboots the host.
func (s *scene) rebootLate(host string) {
	s.roll("--continue -- true", 1, "a roll is in progress")
	time.Sleep(5 * time.Second)
	other := s.Others(host)[0]
	if s.Node(host).Spec.Availability != v1alpha1.AvailabilityDrained || s.Node(other).Status.State != v1alpha1.NodeUp || s.Owner("ledger") != other {
		s.Fatalf("%s is not the only drained host", host)
	}
	s.keepsQuorum(other, func() { s.Must(s.Reboot(s.Ctx, host)) })
}

func (s *scene) roll(line string, wantCode int, want string) {
	s.Helper()
	if out, code := s.TryQuorate(strings.Fields("roll --settle 1s --nodes node-b,node-a " + line)...); code != wantCode || !strings.Contains(out, want) {
		s.Fatalf("roll %s: exit code %d, want %d and %q:\n%s", line, code, wantCode, want, out)
	}
}
