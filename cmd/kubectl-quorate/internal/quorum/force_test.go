package quorum

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// TestQuorumForce: with quorum there is nothing to force. Without, the command says who is taken for dead, does nothing without a yes, and then has the
// one that is left go on with those that it hears, and with the groups of the others.
func TestQuorumForce(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "fq", "fq-a", "fq-b", "fq-c", "fq-d")
	w.Group("shop", 1, "fq-d")
	w.Settle()
	n := w.Node("fq-a")
	before := n.DeepCopy()
	n.Status.Agent.Peers = []v1alpha1.AgentPeer{{Node: "fq-b", Network: "hb", State: v1alpha1.LinkUp}, {Node: "fq-c", Network: "hb", State: v1alpha1.LinkDown}}
	if err := env.Admin.Status().Patch(t.Context(), n, client.MergeFrom(before)); err != nil {
		t.Fatal(err)
	}
	quorum := func() *v1alpha1.QuorumConfig {
		q := &v1alpha1.QuorumConfig{}
		if err := env.Admin.Get(t.Context(), client.ObjectKey{Name: "fq"}, q); err != nil {
			t.Fatal(err)
		}
		return q
	}
	try := func(line string, code int, want ...string) {
		t.Helper()
		got := clitest.RunWhileSettling(t, w, Commands, "quorum force --cluster fq "+line)
		for _, text := range want {
			if !strings.Contains(got.Printed, text) {
				t.Errorf("%s: it does not tell %q:\n%s", line, text, got.Printed)
			}
		}
		if got.Code != code {
			t.Errorf("%s: exit code %d, want %d:\n%s", line, got.Code, code, got.Printed)
		}
	}
	try("fq-a --reason=burnt --yes", 1, "the cluster has quorum: there is nothing to force")

	w.Kill("fq-c")
	w.Kill("fq-d")
	w.Silent = true
	w.Settle()
	try("fq-a", 1, "flag --reason is required")
	try("fq-x --reason=burnt", 1, `cluster fq has no node "fq-x"`)
	try("fq-a --reason=burnt", 1, "fq-b   is reachable from fq-a and continues with it", "fq-c   is declared failed\n", "fq-d   is declared failed; it was running fq/shop", "use --yes")
	try("fq-a --reason=burnt --dry-run", 0, "Nothing was changed.")
	if q := quorum(); q.Status.Forcing != nil || len(q.Annotations) > 0 {
		t.Fatalf("something was changed: %+v, %v", q.Status.Forcing, q.Annotations)
	}
	told := len(w.Events.Events)
	try("fq-a --reason=burnt --yes", 0, "fq-a: continues without a majority", "cluster fq: has quorum")
	q := quorum()
	if f := q.Status.Forcing; f == nil || f.State != v1alpha1.ForcingForced || f.Reason != "burnt" || f.By == "" || strings.Join(f.Without, " ") != "fq-c fq-d" {
		t.Errorf("recorded is %+v", f)
	}
	if !q.Status.Forced || len(q.Annotations) > 0 {
		t.Errorf("forced: %t, annotations %v", q.Status.Forced, q.Annotations)
	}
	if owner := w.G("shop").Status.Owner; owner != "fq-a" && owner != "fq-b" {
		t.Errorf("the group is on %q", owner)
	}
	reasons := ""
	for range len(w.Events.Events) {
		reasons += <-w.Events.Events + "\n"
	}
	if told == 0 || !strings.Contains(reasons, "QuorumForcing forcing quorum: fq-a will continue") || !strings.Contains(reasons, "QuorumForced quorum was forced: fq-a continues without a majority (requested by "+q.Status.Forcing.By+": burnt; declared failed: fq-c, fq-d)") {
		t.Errorf("told:\n%s", reasons)
	}
}

// TestQuorumForceWithoutManager: a request that nobody takes is taken back, so that no manager finds it when the cluster is another.
func TestQuorumForceWithoutManager(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "fn", "fn-a", "fn-b", "fn-c")
	w.Silent = true
	w.Settle()
	got := clitest.Run(t, Commands, "quorum force fn-a --cluster fn --reason=burnt --yes --timeout="+(2*time.Second).String())
	if got.Code != 2 || !strings.Contains(got.Printed, "no manager has accepted the request yet; if none is running, run quorate-agent quorum force") {
		t.Errorf("exit code %d:\n%s", got.Code, got.Printed)
	}
	q := &v1alpha1.QuorumConfig{}
	if err := env.Admin.Get(t.Context(), client.ObjectKey{Name: "fn"}, q); err != nil || len(q.Annotations) > 0 {
		t.Errorf("%v, annotations %v", err, q.Annotations)
	}
}
