package dist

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

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/observe"
)

const (
	// timeout is enough for a kubelet on a busy machine.
	timeout = 2 * time.Minute
	// resetFlag makes an agent reset its simulated host.
	resetFlag = "--sysrq-trigger=/run/sysrq-trigger"
)

func TestInstallChart(t *testing.T) { installOnKubelets(t, built(t).copied(t), helmChart) }

func TestInstallManifest(t *testing.T) { installOnKubelets(t, built(t).copied(t), manifest) }

// TestInstallFromClone builds the committed state of the checkout, not its working tree.
func TestInstallFromClone(t *testing.T) {
	built(t)
	origin, err := filepath.Abs(checkout)
	must(t, err)
	// The clone keeps the Go caches, and none of the settings of the make that runs this test.
	env := slices.DeleteFunc(os.Environ(), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return slices.Contains([]string{"VERSION", "IMAGE", "DOWNLOAD_URL", "PLATFORMS", "MAKEFLAGS", "QUORATE_BIN", "KUBEBUILDER_ASSETS"}, name)
	})
	s := shell{dir: t.TempDir(), env: env}
	script := replace(t, guide(t, "Build from source", "sh"), "https://github.com/quorate/quorate", `"file://$ORIGIN" quorate`)
	s.env = append(s.env, "ORIGIN="+origin)
	t.Log(s.run(t, script))
	version := strings.TrimSpace(s.run(t, "quorate/hack/version.sh"))
	installOnKubelets(t, release{dir: filepath.Join(s.dir, "quorate", "dist"), version: version}, helmChart)
}

// up starts a lab of three hosts for one test.
func up(t *testing.T, o lab.Options) *beside.Bed {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeout)
	defer cancel()
	o.Name = fmt.Sprintf("dist-%d", os.Getpid())
	l, err := lab.Up(ctx, o, nil)
	must(t, err)
	bed := &beside.Bed{Lab: l, Hosts: []string{"node-a", "node-b", "node-c"}}
	t.Cleanup(func() {
		if t.Failed() {
			state, err := exec.Command(filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), "status", "--kubeconfig", l.Kubeconfig()).CombinedOutput()
			t.Logf("status (%v):\n%s", err, state)
			for _, host := range bed.Hosts {
				log, err := l.Exec(context.Background(), host, "sh", "-c", "cat /var/log/pods/*/agent/*.log /var/log/agent.log | tail -n 20")
				t.Logf("logs of %s (%v):\n%s", host, err, log)
			}
		}
		beside.KeepLogs(l)
		must(t, l.Down(context.Background()))
	})
	return bed
}

// installOnKubelets follows the install guide on a Kubernetes cluster that has nothing of Quorate, fails a group over, and
// removes Quorate again.
func installOnKubelets(t *testing.T, r release, m method) {
	t.Helper()
	bed := up(t, lab.Options{Kubelet: true, NoAgents: true, ConfigDir: install.Nothing})
	s := newShell(t, bed.Lab, r.dir)
	if out := s.run(t, "kubectl get crd -o name"); out != "" {
		t.Fatalf("the lab has installed CRDs: %s", out)
	}
	s.run(t, "kubectl label node --all quorate.io/agent-")
	s.installCLI(t, r.version)
	s.run(t, guide(t, "Without a registry", "sh"))
	m.install(t, s)
	s.applySamples(t, "20-shop.yaml")

	var err error
	bed.Cluster, err = observe.New(bed.Kubeconfig(), "shop")
	must(t, err)
	must(t, bed.Cluster.WaitNodes(t.Context(), timeout, v1alpha1.NodeUp, bed.Hosts...))
	s.runWithClient(t, "Start a service")
	lost := failOver(t, bed, s, r.version)
	s.runWithClient(t, "Fail it over")
	must(t, bed.Start(t.Context(), lost))
	must(t, bed.Cluster.WaitNodes(t.Context(), timeout, v1alpha1.NodeUp, bed.Hosts...))
	remove(t, s, m.removal)
}

// runWithClient runs a section of the guide with the lab's addresses, and with curl on the lab's client.
func (s shell) runWithClient(t *testing.T, heading string) {
	t.Helper()
	script := replace(t, guide(t, heading, "sh"), "192.168.7.", "10.77.2.")
	t.Log(s.run(t, replace(t, script, "curl ", "ssh "+lab.Client+" curl ")))
}

// remove deletes the objects as docs/how-to.md says, runs a removal section of the guide, and checks that nothing is left.
func remove(t *testing.T, s shell, heading string) {
	t.Helper()
	_, recipe, _ := strings.Cut(string(read(t, checkout+"/docs/how-to.md")), "## Remove Quorate\n")
	for line := range strings.Lines(recipe) {
		if strings.HasPrefix(strings.TrimSpace(line), "kubectl delete ") {
			s.run(t, line)
		}
	}
	s.run(t, guide(t, heading, "sh"))
	const kinds = "namespaces,crds,clusterroles,clusterrolebindings,priorityclasses," +
		"validatingadmissionpolicies,validatingadmissionpolicybindings,validatingwebhookconfigurations"
	if out := s.run(t, "kubectl get -o name "+kinds); strings.Contains(out, "quorate") {
		t.Errorf("objects of Quorate are left:\n%s", out)
	}
}

// method is a way to install and remove Quorate on Kubernetes.
type method struct {
	install func(*testing.T, shell)
	// removal is the heading of the guide's section.
	removal string
}

var (
	helmChart = method{withHelm, "Remove a Helm installation"}
	manifest  = method{withoutHelm, "Remove an installation without Helm"}
)

func withHelm(t *testing.T, s shell) {
	values := replace(t, guide(t, "Install with Helm", "yaml"), "192.168.7.", "10.77.2.")
	values = replace(t, values, "/mnt/shared/", "/array/") + "agent: {extraArgs: [" + resetFlag + "]}\n"
	must(t, os.WriteFile(filepath.Join(s.dir, "values.yaml"), []byte(values), 0o644))
	s.run(t, guide(t, "Install with Helm", "sh"))
}

func withoutHelm(t *testing.T, s shell) {
	file := filepath.Join(s.dir, "install.yaml")
	const argument = "        - --cluster=$(CLUSTER_NAME)\n"
	must(t, os.WriteFile(file, []byte(replace(t, string(read(t, file)), argument, argument+"        - "+resetFlag+"\n")), 0o644))
	s.run(t, guide(t, "Install without Helm", "sh"))
	s.applySamples(t, "00-cluster.yaml", "10-nodes.yaml")
}

// applySamples applies files of the demo with the guide's names: Cluster prod and namespace shop.
func (s shell) applySamples(t *testing.T, files ...string) {
	t.Helper()
	names := strings.NewReplacer(
		"Namespace\nmetadata: {name: demo}", "Namespace\nmetadata: {name: shop}",
		"namespace: demo", "namespace: shop",
		"namespaces: [demo]", "namespaces: [shop]",
		"demo", "prod",
	)
	for _, file := range files {
		manifest := names.Replace(string(read(t, checkout+"/config/samples/demo/"+file)))
		s.run(t, "kubectl apply --server-side -f - <<'END'\n"+manifest+"END\n")
	}
}

// failOver checks the agents' version, cuts the power of the shop's host, and checks that another host serves the same data.
// It returns the host that it has powered off.
func failOver(t *testing.T, bed *beside.Bed, s shell, version string) string {
	t.Helper()
	ctx := t.Context()
	must(t, bed.Cluster.WaitNodes(ctx, timeout, v1alpha1.NodeUp, bed.Hosts...))
	must(t, bed.Home(ctx, beside.Shop))
	for _, host := range bed.Hosts {
		node, err := bed.Cluster.Node(ctx, host)
		must(t, err)
		if got := node.Status.Agent.Version; got != version {
			t.Errorf("the agent of %s has version %q, want %q", host, got, version)
		}
	}
	before := bed.Visited(t, ctx, beside.Shop)
	cut := time.Now()
	_, err := bed.Kill(ctx, before.Host)
	must(t, err)
	after := bed.Served(t, ctx, beside.Shop, before.Host)
	t.Logf("failover: %s lost power, and %s served the shop %s later", before.Host, after.Host, time.Since(cut).Round(100*time.Millisecond))
	if after.Count <= before.Count {
		t.Errorf("the visit counter went from %d to %d", before.Count, after.Count)
	}
	must(t, bed.Cluster.WaitOnline(ctx, timeout, beside.Shop.Group, after.Host))
	// With a host down, status exits with 1.
	status := s.run(t, "kubectl quorate status || [ $? = 1 ]")
	t.Log("kubectl quorate status\n" + status)
	if !slices.ContainsFunc(strings.Split(status, "\n"), func(line string) bool {
		return strings.Contains(line, "shop") && strings.Contains(line, "Online") && strings.Contains(line, after.Host)
	}) {
		t.Errorf("the CLI does not show the shop online on %s", after.Host)
	}
	return before.Host
}
