package keepalived

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const group = "front"

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	need.Package(need.Cluster)
	dir, err := os.MkdirTemp("", "imported")
	if err == nil {
		defer os.RemoveAll(dir)
		err = importTo(filepath.Join(dir, "manifests.yaml"))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "importing the configuration:", err)
		return 1
	}
	return beside.Main(m, lab.Options{Name: "keepalived"}, dir, func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, b.Hosts...)
	})
}

// importTo writes the unchanged output of the import, after a Namespace.
func importTo(file string) error {
	args := []string{"import", "keepalived", "--cluster", "demo", "-n", "demo", "--offline"}
	for i, host := range []string{"node-a", "node-b", "node-c"} {
		args = append(args, host+"=testdata/keepalived.conf",
			"--address", fmt.Sprintf("%s=10.77.1.%d/24", host, 11+i), "--address", fmt.Sprintf("%s=10.77.2.%d/24", host, 11+i))
	}
	cli := exec.Command(filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), args...)
	cli.Stderr = os.Stderr
	manifests, err := cli.Output()
	if err != nil {
		return err
	}
	return os.WriteFile(file, append([]byte("apiVersion: v1\nkind: Namespace\nmetadata: {name: demo}\n---\n"), manifests...), 0o600)
}

func on(t *testing.T, ctx context.Context, hosts []string, command ...string) {
	t.Helper()
	for _, host := range hosts {
		_, err := bed.Exec(ctx, host, command...)
		must(t, err)
	}
}

// holders returns the hosts that have one of the addresses, and whether each of them has both.
func holders(ctx context.Context) (hosts []string, complete bool, err error) {
	complete = true
	for _, host := range bed.Hosts {
		out, err := bed.Exec(ctx, host, "ip", "-o", "address")
		if err != nil {
			return nil, false, err
		}
		if v4, v6 := strings.Contains(out, " 10.77.2.160/"), strings.Contains(out, " fd77:2::160/"); v4 || v6 {
			hosts, complete = append(hosts, host), complete && v4 && v6
		}
	}
	return hosts, complete, nil
}

// heldBy waits until exactly these hosts have the addresses.
func heldBy(t *testing.T, ctx context.Context, want ...string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, fmt.Sprint("the addresses are on ", want), func(ctx context.Context) (bool, string, error) {
		hosts, complete, err := holders(ctx)
		return complete && slices.Equal(hosts, want), fmt.Sprint(hosts), err
	}))
	if len(want) > 0 {
		on(t, ctx, []string{lab.Client}, "ping", "-c", "1", "-w", "10", "10.77.2.160")
	}
}

// exhausted waits until the group has used up its failovers, and returns its owner.
func exhausted(t *testing.T, ctx context.Context) (owner string) {
	t.Helper()
	must(t, bed.Cluster.WaitGroup(ctx, 2*beside.Recovery, group, "has used up its failovers", func(g *v1alpha1.ResourceGroup) bool {
		owner = g.Status.Owner
		return slices.ContainsFunc(g.Status.Conditions, func(c metav1.Condition) bool { return c.Reason == "FailoverThresholdExceeded" })
	}))
	return owner
}

func TestImportedGroupFollowsItsChecks(t *testing.T) {
	ctx := bed.Begin(t)
	beside.Audit(t, bed.Lab)
	heldBy(t, ctx)
	online := exec.CommandContext(ctx, filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), "online", group, "-n", "demo", "--kubeconfig", bed.Kubeconfig())
	if out, err := online.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, group, "node-a"))
	heldBy(t, ctx, "node-a")

	t.Log("The required check fails on the owner.")
	began := time.Now()
	on(t, ctx, []string{"node-a"}, "touch", "/run/service-down")
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, group, "node-b"))
	t.Logf("The group was online again after %s.", time.Since(began))
	heldBy(t, ctx, "node-b")
	roles, err := bed.Exec(ctx, "node-a", "cat", "/run/roles")
	must(t, err)
	if want := "INSTANCE front MASTER\nINSTANCE front BACKUP"; strings.TrimSpace(roles) != want {
		t.Errorf("the notify script of node-a got %q, want %q", roles, want)
	}

	t.Log("The required check fails on all hosts, and recovers on one.")
	on(t, ctx, bed.Hosts, "touch", "/run/service-down")
	heldBy(t, ctx)
	on(t, ctx, []string{"node-a"}, "rm", "/run/service-down")
	must(t, bed.Cluster.WaitOnline(ctx, 2*beside.Recovery, group, "node-a"))
	heldBy(t, ctx, "node-a")

	t.Log("The weighted check fails on all hosts. One host keeps the addresses.")
	on(t, ctx, bed.Hosts, "rm", "-f", "/run/service-down")
	on(t, ctx, bed.Hosts, "touch", "/run/upstream-down")
	heldBy(t, ctx, exhausted(t, ctx))
}
