package installed

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/protocol"
	"github.com/quorate/quorate/test/observe"
)

const (
	agents   = "quorate-agent"
	managers = "quorate-manager"
	// patience is more than a kubelet takes for anything, on a busy machine.
	patience = 2 * time.Minute
)

var (
	// admin sees pods, which the operator of groups does not.
	admin *observe.Cluster
	// installation is how long it took from an API server that is ready to groups that are online.
	installation time.Duration
)

var bed = &e2etest.Suite{
	Options: lab.Options{Name: "inst", Install: form.Helm}, Sites: e2etest.Demo, Timeout: 8 * time.Minute, Patience: patience, Prepare: awaitPods,
}

func TestMain(m *testing.M) {
	flag.Parse()
	if !e2etest.Full() && flag.Lookup("test.run").Value.String() == "" {
		fmt.Println("These tests take minutes: make test-installed, QUORATE_TEST_FULL=1 or -run runs them.")
		return
	}
	var ready time.Time
	bed.OnProgress = func(p lab.Progress) {
		if strings.HasPrefix(p.Message, "the API server is ready") {
			ready = time.Now()
		}
		fmt.Fprintf(os.Stderr, "%6.2fs  %s\n", p.Elapsed.Seconds(), p.Message)
	}
	os.Exit(bed.Main(m, func(context.Context) error {
		installation = time.Since(ready)
		return nil
	}))
}

func awaitPods(c *e2etest.Test) {
	admin = c.Admin()
	podsReady(c, agents, len(c.Hosts))
	podsReady(c, managers, 2)
}

// pods are those of the DaemonSet or the Deployment of a name, also those that are ending.
func pods(ctx context.Context, name string) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := admin.List(ctx, &list, client.InNamespace(protocol.Namespace), client.MatchingLabels{"app.kubernetes.io/name": name})
	return list.Items, err
}

// podsReady waits until there are so many pods, all of them ready.
func podsReady(c *e2etest.Test, name string, want int) {
	c.Helper()
	c.Await(fmt.Sprintf("%d pods of %s are ready", want, name), func(ctx context.Context) (bool, string, error) {
		all, err := pods(ctx, name)
		ready, state := 0, ""
		for i := range all {
			if isReady(&all[i]) {
				ready++
			}
			state += fmt.Sprintf(" %s on %s is %s", all[i].Name, all[i].Spec.NodeName, all[i].Status.Phase)
		}
		return ready == want && len(all) == want, state, err
	})
}

func isReady(p *corev1.Pod) bool {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady {
			return c.Status == corev1.ConditionTrue && p.DeletionTimestamp == nil
		}
	}
	return false
}

func installChart(c *e2etest.Test) {
	c.Helper()
	values := install.Values{Cluster: "demo", ResetButton: "/dev/lab-sysrq-trigger"}
	c.Helm(values.Arguments(c.AdminKubeconfig(), e2etest.Chart())...)
}
