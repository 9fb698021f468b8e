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
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const group = "front"

var bed = &e2etest.Suite{Options: lab.Options{Name: "keepalived"}}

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
	bed.Samples = dir
	return bed.Main(m)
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
func heldBy(c *e2etest.Test, want ...string) {
	c.Helper()
	c.Await(fmt.Sprint("the addresses are on ", want), func(ctx context.Context) (bool, string, error) {
		hosts, complete, err := holders(ctx)
		return complete && slices.Equal(hosts, want), fmt.Sprint(hosts), err
	})
	if len(want) > 0 {
		c.Host(lab.Client).Exec("ping", "-c", "1", "-w", "10", "10.77.2.160")
	}
}

// exhausted waits until the group has used up its failovers, and returns its owner.
func exhausted(c *e2etest.Test) (owner string) {
	c.Helper()
	c.Within(2*beside.Recovery).AwaitGroup(group, "has used up its failovers", func(g *v1alpha1.ResourceGroup) bool {
		owner = g.Status.Owner
		return slices.ContainsFunc(g.Status.Conditions, func(condition metav1.Condition) bool { return condition.Reason == "FailoverThresholdExceeded" })
	})
	return owner
}

func TestImportedGroupFollowsItsChecks(t *testing.T) {
	c := bed.Begin(t)
	heldBy(c)
	c.Kubectl("quorate", "online", group, "-n", "demo")
	c.AwaitOnline(group, "node-a")
	heldBy(c, "node-a")

	t.Log("The required check fails on the owner.")
	began := time.Now()
	c.Host("node-a").Exec("touch", "/run/service-down")
	c.AwaitOnline(group, "node-b")
	t.Logf("The group was online again after %s.", time.Since(began))
	heldBy(c, "node-b")
	roles := c.Host("node-a").Exec("cat", "/run/roles")
	if want := "INSTANCE front MASTER\nINSTANCE front BACKUP"; roles != want {
		t.Errorf("the notify script of node-a got %q, want %q", roles, want)
	}

	t.Log("The required check fails on all hosts, and recovers on one.")
	c.RunOnAll("touch /run/service-down")
	heldBy(c)
	c.Host("node-a").Exec("rm", "/run/service-down")
	c.Within(2*beside.Recovery).AwaitOnline(group, "node-a")
	heldBy(c, "node-a")

	t.Log("The weighted check fails on all hosts. One host keeps the addresses.")
	c.RunOnAll("rm -f /run/service-down")
	c.RunOnAll("touch /run/upstream-down")
	heldBy(c, exhausted(c))
}
