package rehearse

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func wantOutput(t *testing.T, got clitest.Result, code int, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if got.Code != code || !strings.Contains(got.Printed, text) {
			t.Fatalf("exit code %d, want %d and %q:\n%s", got.Code, code, text, got.Printed)
		}
	}
}

func TestBadInput(t *testing.T) {
	t.Setenv("KUBECONFIG", "/nonexistent")
	for line, text := range map[string]string{
		"shop --hold -1s":                                      "flag --hold",
		"shop --timeout 0":                                     "flag --timeout",
		"shop -o xml":                                          `"xml" is not one of`,
		"shop --dry-run=some":                                  "flag --dry-run",
		"shop --power":                                         "only to a host",
		"node/a":                                               "flag --address",
		"node/a --address 192.0.2.9/24":                        "without a prefix length",
		"node/a --address 192.0.2.9 --hold 1s":                 "only to a group",
		"node/a --address 192.0.2.9 --storage sdb":             "flag --storage",
		"node/a --address 192.0.2.9 --confirm-power a":         "needs --power",
		"node/a --address 192.0.2.9 --power --confirm-power b": "must name the drilled node",
	} {
		wantOutput(t, clitest.Run(t, Commands, "drill "+line), 1, text)
	}
}

func TestWithAPIServer(t *testing.T) {
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	w := controllertest.NewWorld(t, clitest.StartAPI(t), "drill", "a", "b", "c", "d")
	w.Group("shop", 1, "a")
	w.Settle()
	availability := func(node string, value v1alpha1.Availability) {
		n := w.Node(node)
		w.Update(n, func() { n.Spec.Availability = value })
		w.Settle()
	}
	run := func(flags string) clitest.Result {
		return clitest.RunWhileSettling(t, w, Commands, "drill shop -n drill --hold 0 "+flags)
	}

	availability("a", v1alpha1.AvailabilityPaused)
	wantOutput(t, run("--yes"), 1, "could not return to a")
	availability("a", v1alpha1.AvailabilityAvailable)
	availability("d", v1alpha1.AvailabilityPaused)
	wantOutput(t, run("--dry-run"), 0, "a -> b -> c -> a (3 outages)", "Skipped  d", "b: no record", "Nothing was changed")
	wantOutput(t, run(""), 1, "use --yes")
	if last := w.G("shop").Status.LastMove; last != nil {
		t.Fatalf("the group was moved: %+v", last)
	}

	wantOutput(t, run("--yes -o json"), 0, `"outcome": "Passed"`, `"owner": "a"`)
	wantOutput(t, run("--dry-run"), 0, "b: last ran the group", "c: last ran the group")

	w.Hosts["b"].Broken = map[string]bool{"shop-app": true}
	failed := run("--yes")
	wantOutput(t, failed, 3, "the drill failed at b", "the group is online on a")
	// The drill may return the group before the manager has counted the failure.
	if counted := w.G("shop").Status.Failures; strings.Contains(failed.Printed, "counts toward failover.threshold") != (len(counted) > 0) {
		t.Errorf("the group's failures are %+v, but the drill printed:\n%s", counted, failed.Printed)
	}
	wantOutput(t, run("--dry-run"), 0, "b: failed")

	g := w.G("shop")
	w.Update(g, func() { g.Spec.Maintenance = true })
	wantOutput(t, run("--yes"), 1, "the group is in maintenance")
}
