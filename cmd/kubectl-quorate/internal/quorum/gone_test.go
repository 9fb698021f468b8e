package quorum

import (
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
)

// The majority is lost. The command that `quorum` prints brings the group back through the API.
func TestPrintedCommandRestoresService(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "gn", "gn-a", "gn-b", "gn-c")
	w.Group("shop", 1, "gn-c")
	w.Settle()

	run := func(line string, code int, want string) string {
		t.Helper()
		got := clitest.RunWhileSettling(t, w, Commands, line+" --cluster gn")
		if got.Code != code || !strings.Contains(got.Printed, want) {
			t.Fatalf("%s: exit code %d, want %d and %q:\n%s", line, got.Code, code, want, got.Printed)
		}
		return got.Printed
	}
	run("quorum force --gone gn-c --yes", 1, "gn-c is not gone: it is a member")
	run("quorum force --gone gn-x --yes", 1, `has no node "gn-x"`)

	w.Kill("gn-b")
	w.Kill("gn-c")
	up, down := v1alpha1.LinkUp, v1alpha1.LinkDown
	for name, links := range map[string]v1alpha1.LinkState{"gn-a": down, "gn-b": up, "gn-c": up} { // their last reports
		n := w.Node(name)
		before := n.DeepCopy()
		for _, peer := range []string{"gn-a", "gn-b", "gn-c"} {
			n.Status.Agent.Peers = append(n.Status.Agent.Peers, v1alpha1.AgentPeer{Node: peer, Network: "hb", State: links})
		}
		if err := env.Admin.Status().Patch(t.Context(), n, client.MergeFrom(before)); err != nil {
			t.Fatal(err)
		}
	}
	w.Silent = true
	w.Settle()

	printed := run("quorum", 4, "gn-a has no quorum, and gets no heartbeats from gn-b, gn-c")
	command := regexp.MustCompile(`(?m)quorum force --gone .*$`).FindString(printed)
	run(command, 1, "use --yes")
	run(command+" --dry-run", 0, "Quorum is forced on gn-a")
	run(command+" gn-b --yes", 1, "gn-b cannot both continue and be gone")
	run("quorum force --gone gn-c --yes", 1, "use --gone gn-b,gn-c")
	if w.Cluster().Status.Quorate || len(w.Node("gn-c").Annotations) > 0 {
		t.Fatal("a refused command has changed something")
	}

	run(command+" --yes", 0, "Service is restored without gn-b, gn-c")
	if g := w.G("shop"); g.Status.State != v1alpha1.GroupOnline || g.Status.Owner != "gn-a" {
		t.Errorf("the group is %s on %q", g.Status.State, g.Status.Owner)
	}
	if f := w.Node("gn-c").Status.Fencing; f == nil || f.Proof != v1alpha1.ProofManualConfirmation || f.By == "" {
		t.Errorf("the confirmation is %+v", f)
	}
	run(command+" --yes", 0, "No replica or checkpoint loses data")
}
