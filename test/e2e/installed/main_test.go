package installed

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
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
	bed  *beside.Bed
	must = beside.Must
	// admin sees pods, which the operator of groups does not.
	admin *observe.Cluster
	// installation is how long it took from an API server that is ready to groups that are online.
	installation time.Duration
)

func TestMain(m *testing.M) {
	flag.Parse()
	if os.Getenv("QUORATE_TEST_FULL") == "" && flag.Lookup("test.run").Value.String() == "" {
		fmt.Println("These tests take minutes: make test-installed, QUORATE_TEST_FULL=1 or -run runs them.")
		return
	}
	os.Exit(run(m))
}

// run brings the lab up, runs the tests, and takes the lab down whatever happens.
func run(m *testing.M) (code int) {
	need.Package(need.Cluster)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	samples, err := filepath.Abs("../../../config/samples/demo")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	var ready time.Time
	o := lab.Options{Name: fmt.Sprintf("inst-%d", os.Getpid()), Kubelet: true, Manifests: samples}
	l, err := lab.Up(ctx, o, func(p lab.Progress) {
		if strings.HasPrefix(p.Message, "the API server is ready") {
			ready = time.Now()
		}
		fmt.Fprintf(os.Stderr, "%6.2fs  %s\n", p.Elapsed.Seconds(), p.Message)
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "starting the lab:", err)
		return 1
	}
	defer func() { beside.TakeDown(l, &code) }()
	if err := open(ctx, l); err != nil {
		fmt.Fprintln(os.Stderr, "the samples do not come up:", err)
		return 1
	}
	installation = time.Since(ready)
	return m.Run()
}

// open waits until the samples are online.
func open(ctx context.Context, l *lab.Lab) error {
	bed = &beside.Bed{Lab: l, Hosts: []string{"node-a", "node-b", "node-c"}}
	config, err := l.SetupConfig()
	if err != nil {
		return err
	}
	if admin, err = observe.NewForConfig(config, protocol.Namespace); err != nil {
		return err
	}
	if bed.Cluster, err = observe.New(l.Kubeconfig(), protocol.SampleNamespace); err != nil {
		return err
	}
	if err := bed.Cluster.WaitNodes(ctx, patience, v1alpha1.NodeUp, bed.Hosts...); err != nil {
		return err
	}
	for _, s := range []beside.Site{beside.Shop, beside.News} {
		if err := bed.Cluster.WaitOnline(ctx, patience, s.Group, ""); err != nil {
			return err
		}
	}
	return nil
}

// begin starts a test from the healthy state, with the live audit beside it, and repairs what it breaks.
func begin(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Minute)
	t.Cleanup(func() {
		if t.Failed() {
			describe(t)
		}
		if err := bed.Repair(context.Background()); err != nil {
			t.Errorf("repairing the lab: %v", err)
		}
		cancel()
	})
	must(t, podsReady(ctx, agents, len(bed.Hosts)))
	must(t, podsReady(ctx, managers, 2))
	must(t, bed.Home(ctx, beside.Shop, beside.News))
	beside.Audit(t, bed.Lab)
	return ctx
}

// pods are those of the DaemonSet or the Deployment of a name, also those that are ending.
func pods(ctx context.Context, name string) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := admin.List(ctx, &list, client.InNamespace(protocol.Namespace), client.MatchingLabels{"app.kubernetes.io/name": name})
	return list.Items, err
}

// podsReady waits until there are so many pods, all of them ready.
func podsReady(ctx context.Context, name string, want int) error {
	return observe.Wait(ctx, patience, fmt.Sprintf("%d pods of %s are ready", want, name), func(ctx context.Context) (bool, string, error) {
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

// helm runs helm as an administrator of the Kubernetes cluster does, from outside.
func helm(t *testing.T, ctx context.Context, args func(kubeconfig string) []string) {
	t.Helper()
	cmd := exec.CommandContext(ctx, filepath.Join(lab.ControlPlaneDir(), "helm"), args(beside.AdminKubeconfig(t, bed.Lab))...)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", strings.Join(cmd.Args, " "), err, out)
	}
}

func installChart(t *testing.T, ctx context.Context) {
	t.Helper()
	chart, err := filepath.Abs("../../../charts/quorate")
	must(t, err)
	helm(t, ctx, func(kubeconfig string) []string {
		return install.Values{Cluster: "demo", ResetButton: "/run/sysrq-trigger"}.Arguments(kubeconfig, chart)
	})
}

func uninstallChart(t *testing.T, ctx context.Context) {
	t.Helper()
	helm(t, ctx, func(kubeconfig string) []string {
		return []string{"uninstall", install.Release, "--kubeconfig=" + kubeconfig, "--namespace=" + protocol.Namespace, "--wait"}
	})
}

// describe tells what there was to see when a test failed.
func describe(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for _, name := range []string{agents, managers} {
		all, err := pods(ctx, name)
		if err != nil {
			t.Log(err)
		}
		for i := range all {
			t.Logf("pod %s on %s: %s %v", all[i].Name, all[i].Spec.NodeName, all[i].Status.Phase, all[i].Status.ContainerStatuses)
		}
	}
	for _, s := range []beside.Site{beside.Shop, beside.News} {
		if g, err := bed.Cluster.Group(ctx, s.Group); err == nil {
			t.Log(observe.Describe(g))
		}
	}
	for _, host := range bed.Hosts {
		log, err := bed.Exec(ctx, host, "sh", "-c", "tail -qn 40 /var/log/pods/*/agent/*.log")
		t.Logf("last words of the agents of %s (%v):\n%s", host, err, log)
	}
}
