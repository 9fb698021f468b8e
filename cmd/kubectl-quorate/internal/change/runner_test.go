package change

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/controllers/controllertest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// TestSteer runs the commands that change things on a real API server, beside the real controllers and simulated agents.
func TestSteer(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "st", "st-a", "st-b", "st-c")
	w.Group("shop", 1, "st-a", "st-b")
	w.Group("pinned", 2)
	ip := w.R("pinned-ip")
	w.Update(ip, func() { ip.Spec.PossibleOwners = []string{"st-a"} })
	w.Settle()

	for _, step := range []struct {
		line string
		code int
		want []string
		// after looks at what has become of the cluster.
		after func() bool
	}{
		{
			"move shop st-b --dry-run", 0, []string{"Move     st/shop st-a -> st-b", "The API server would accept the change. Nothing was changed."},
			func() bool { return owner(w, "shop") == "st-a" },
		},
		{
			"move pinned st-b", 1, []string{"st/pinned cannot be moved: st-b is not a possible owner"},
			func() bool { return len(w.G("pinned").Annotations) == 0 },
		},
		{
			"move shop st-b", 0, []string{"Move     st/shop st-a -> st-b", "st/shop is Online on st-b"},
			func() bool { return owner(w, "shop") == "st-b" },
		},
		{"move rg/shop st-b", 0, []string{"nothing happens", "st/shop is Online on st-b"}, func() bool { return owner(w, "shop") == "st-b" }},

		{
			"drain st-b", 0, []string{"Node st-b: spec.availability: Available -> Drained", "st-b: all groups have left"},
			func() bool { return owner(w, "shop") != "st-b" },
		},
		{"move shop st-b", 1, []string{"st/shop cannot be moved: st-b is drained"}, nil},
		{"resume st-b --failback None", 0, []string{"spec.failbackOnResume: Policy -> None", "st-b: Up"}, nil},
		{"pause st-b", 0, []string{"st-b: Paused"}, func() bool { return w.Node("st-b").Spec.Availability == v1alpha1.AvailabilityPaused }},
		{"resume st-b", 0, []string{"st-b: Up"}, nil},

		// What cannot leave is told, and is stopped only by force and with a yes.
		{
			"drain st-a --dry-run=client", 3, []string{"Blocked  st/pinned"},
			func() bool { return w.Node("st-a").Spec.Availability != v1alpha1.AvailabilityDrained },
		},
		{
			"drain st-a --timeout 60s", 2,
			[]string{"st-a is not drained, and waiting will not help", "st/pinned is Online on st-a: the group must leave st-a, but no node is eligible"},
			func() bool { return owner(w, "pinned") == "st-a" },
		},
		{
			"drain st-a --force", 1, []string{"nothing was changed: the change has side effects", "Offline of st/pinned", "use --yes"},
			func() bool { return !w.Node("st-a").Spec.ForceDrain },
		},
		{
			"drain st-a --force --yes", 0, []string{"st/pinned is Offline", "all groups have left"},
			func() bool { return owner(w, "pinned") == "" },
		},
		{
			"resume st-a", 0, []string{"spec.forceDrain: true -> false", "st/pinned is Online on st-a"},
			func() bool { return owner(w, "pinned") == "st-a" },
		},

		{"offline shop", 0, []string{"st/shop is Offline"}, func() bool { return owner(w, "shop") == "" }},
		{"online res/shop-ip", 2, []string{"its group's desired state is Offline; run: kubectl quorate online shop -n st"}, nil},
		{"online shop", 0, []string{"st/shop is Online"}, func() bool { return owner(w, "shop") != "" }},
		{
			"offline res/shop-ip", 1, []string{"dependent resources also go offline: shop-app"},
			func() bool { return w.R("shop-ip").Status.State == v1alpha1.ResourceOnline },
		},
		{
			"offline res/shop-app", 0, []string{"shop-app: Offline"},
			func() bool { return w.R("shop-app").Status.State == v1alpha1.ResourceOffline },
		},
		{
			"online res/shop-app", 0, []string{"shop-app: Online on"},
			func() bool { return w.R("shop-app").Status.State == v1alpha1.ResourceOnline },
		},

		{"maintenance on", 0, []string{"Cluster st: in maintenance"}, func() bool { return w.Cluster().Spec.Maintenance }},
		{"move shop --dry-run=client", 3, []string{"Blocked  st/shop"}, nil},
		{"maintenance off", 0, []string{"Cluster st: maintenance is off"}, func() bool { return !w.Cluster().Spec.Maintenance }},
		{"maintenance on rg/shop", 0, []string{"ResourceGroup st/shop: in maintenance"}, func() bool { return w.G("shop").Spec.Maintenance }},
		{"move shop st-c", 2, []string{"Blocked  st/shop", "st/shop was not moved", "the group is in maintenance"}, nil},
		{"maintenance off rg/shop --yes", 0, nil, func() bool { return owner(w, "shop") == "st-c" }},
		{"quorum", 0, []string{"  quorate: 3 votes present, 2 required"}, nil},
	} {
		got := clitest.RunWhileSettling(t, w, commands, step.line)
		t.Logf("kubectl quorate %s: exit code %d\n%s", step.line, got.Code, got.Printed)
		for _, want := range step.want {
			if !strings.Contains(got.Printed, want) {
				t.Errorf("%s: it does not tell %q", step.line, want)
			}
		}
		if got.Code != step.code {
			t.Errorf("%s: exit code %d, want %d", step.line, got.Code, step.code)
		}
		if step.after != nil && !step.after() {
			t.Errorf("%s: the cluster is not as wanted afterwards", step.line)
		}
		if t.Failed() {
			t.FailNow()
		}
	}
	t.Run("for programs", func(t *testing.T) { steerForPrograms(t, w) })
	t.Run("console", func(t *testing.T) { sameInTheConsole(t, w) })
	t.Run("not in time", func(t *testing.T) { notInTime(t, w) })
	t.Run("a needed vote", func(t *testing.T) { neededVote(t, w) })
}

func owner(w *controllertest.World, group string) string { return w.G(group).Status.Assignment.Node }

// steerForPrograms: the whole outcome is one JSON value.
func steerForPrograms(t *testing.T, w *controllertest.World) {
	got := clitest.RunWhileSettling(t, w, commands, "move shop st-b -o json")
	r := &operation.Plan{}
	if err := json.Unmarshal([]byte(got.Printed), r); err != nil || got.Code != 0 {
		t.Fatalf("exit code %d, %v:\n%s", got.Code, err, got.Printed)
	}
	if !r.Changed || !r.Done || len(r.Follows.Actions) != 1 || r.Follows.Placement["st/shop"] != "st-b" {
		t.Errorf("got %+v", r)
	}
}

// neededVote: who drains the one of the last two nodes whose vote counts is warned not to switch it off.
func neededVote(t *testing.T, w *controllertest.World) {
	const warning = "Warning: quorum depends on this node"
	if got := clitest.RunWhileSettling(t, w, commands, "drain st-a --dry-run=client"); strings.Contains(got.Printed, warning) {
		t.Errorf("of three nodes one may go:\n%s", got.Printed)
	}
	w.Kill("st-c")
	w.View("st-a", "st-b")
	w.Settle()
	if got := clitest.RunWhileSettling(t, w, commands, "drain st-a --dry-run=client"); !strings.Contains(got.Printed, warning) {
		t.Errorf("there is no warning:\n%s", got.Printed)
	}
}

// notInTime: a host that does not let go of a group is named when the time is up.
func notInTime(t *testing.T, w *controllertest.World) {
	w.Hosts["st-b"].Stuck = true
	defer func() { w.Hosts["st-b"].Stuck = false; w.Settle() }()
	got := clitest.RunWhileSettling(t, w, commands, "move shop st-c --timeout 4s")
	if got.Code != 2 || !strings.Contains(got.Printed, "st/shop was not moved within 4s") || !strings.Contains(got.Printed, "st-b") {
		t.Errorf("exit code %d:\n%s", got.Code, got.Printed)
	}
}

// TestUnreachable: without an API server the command says where the same can be asked for.
func TestUnreachable(t *testing.T) {
	nobody := "apiVersion: v1\nkind: Config\ncurrent-context: c\ncontexts: [{name: c, context: {cluster: c}}]\n" +
		"clusters: [{name: c, cluster: {server: \"http://127.0.0.1:1\"}}]\n"
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, []byte(nobody), 0o600); err != nil {
		t.Fatal(err)
	}
	got := clitest.Run(t, commands, "drain node-a --kubeconfig "+path)
	if got.Code != 2 || !strings.Contains(got.Printed, "run quorate-agent move, drain") {
		t.Errorf("exit code %d:\n%s", got.Code, got.Printed)
	}
}
