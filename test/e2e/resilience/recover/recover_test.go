package recover

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

var sites = []beside.Site{beside.Shop, beside.News}

var bed = &e2etest.Suite{Options: lab.Options{Name: "recover", Hosts: 2}, Samples: "two-node", Sites: sites}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

const losesEtcd = "resources run while the API server has no objects for them"

// operator runs commands as the administrator. Its ssh runs a command on a lab host.
type operator struct {
	*e2etest.Test
	dir string
	env []string
}

func newOperator(c *e2etest.Test) *operator {
	o := &operator{Test: c, dir: c.TempDir()}
	ssh := fmt.Sprintf("#!/bin/sh\nhost=$1; shift\nexec quorate-lab --name %s exec \"$host\" -- \"$@\"\n", bed.Name())
	o.Must(os.WriteFile(filepath.Join(o.dir, "ssh"), []byte(ssh), 0o700))
	o.env = append(os.Environ(), "KUBECONFIG="+beside.AdminKubeconfig(c.T, c.Lab), "SAMPLES="+e2etest.Sample("two-node"), "HOME="+o.dir,
		"PATH="+strings.Join([]string{o.dir, os.Getenv("QUORATE_BIN"), lab.ControlPlaneDir(), os.Getenv("PATH")}, ":"))
	return o
}

func (o *operator) try(line string) (output string, exitCode int) {
	c := exec.CommandContext(o.Ctx, "bash", "-o", "pipefail", "-c", line)
	c.Dir, c.Env = o.dir, o.env
	out, _ := c.CombinedOutput()
	return string(out), c.ProcessState.ExitCode()
}

func (o *operator) run(code int, line string, want ...string) string {
	o.Helper()
	out, got := o.try(line)
	if got != code {
		o.Fatalf("%s: exit code %d, want %d:\n%s", line, got, code, out)
	}
	for _, w := range want {
		if !strings.Contains(out, w) {
			o.Fatalf("%s: %q is missing from:\n%s", line, w, out)
		}
	}
	return out
}

func (o *operator) retry(line string) {
	o.Helper()
	o.Await(line, func(context.Context) (bool, string, error) {
		out, code := o.try(line)
		return code == 0, out, nil
	})
}

// loseEtcd leaves an API server with a new installation and no objects.
func (o *operator) loseEtcd() {
	for _, host := range bed.Hosts {
		o.Must(bed.StopProcess(o.Ctx, host, "manager"))
	}
	o.Must(bed.WipeAPI(o.Ctx))
	for _, host := range bed.Hosts {
		o.Must(bed.StartProcess(o.Ctx, host, "manager"))
	}
	o.wantEmpty()
}

func (o *operator) wantEmpty() {
	o.Helper()
	if out := o.run(0, "kubectl get qcl,qq,qnode,rg,res -A -o name"); out != "" {
		o.Fatalf("the API server has objects:\n%s", out)
	}
}

// awaitCopy waits until a copy has the current assignments.
func (o *operator) awaitCopy(command string) {
	o.retry(`epochs() { sed '/^ "resources"/,$d' | grep -E '^ {5}"epoch"'; }; diff <(kubectl quorate backup - | epochs) <(` + command + ` | epochs)`)
}

// watch starts clients. The function that it returns checks that they were served throughout, by the same processes.
func (o *operator) watch() func() {
	var before []beside.Visit
	var probes []*lab.Probe
	for _, s := range sites {
		before, probes = append(before, o.Visited(s)), append(probes, o.Watch(s))
	}
	return func() {
		o.Helper()
		o.retry("kubectl quorate status")
		o.retry("kubectl wait res --all -A --for=condition=Ready --timeout=1s")
		for i, s := range sites {
			o.WantSameProcess(before[i], o.Visited(s))
			beside.Quiet(o.T, probes[i])
		}
		o.run(0, "kubectl quorate audit")
	}
}

func TestRecoverFromHost(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	// The core group is the one that the manager creates, and the command does not.
	o.run(0, `kubectl patch qcl demo --type merge -p '{"spec":{"access":{"address":"10.77.2.100/24","network":"lan"}}}'`)
	o.retry("kubectl wait rg core-demo -n quorate-system --for=condition=Online --timeout=1s")
	o.awaitCopy("ssh node-b quorate-agent backup")
	undisturbed := o.watch()
	o.loseEtcd()
	o.run(0, "kubectl quorate recover --host node-b --dry-run", "ResourceGroup demo/shop")
	o.run(1, "kubectl quorate recover --host node-b --kubeconfig "+bed.Kubeconfig(), "cluster-admin")
	o.wantEmpty()
	o.run(0, "kubectl quorate recover --host node-b", "has its identity back")
	o.run(0, "kubectl quorate recover --host node-b", "Created 0 objects")
	undisturbed()

	o.Forgive()
	o.PowerCut("node-a")
	o.Served(beside.Shop, "node-a")
	o.PowerOn("node-a")
	o.Must(bed.Home(o.Ctx, sites...))
	o.run(0, `kubectl patch qcl demo --type merge -p '{"spec":{"access":null}}'`)
	o.retry("! kubectl get rg core-demo -n quorate-system")
	o.run(1, "ssh node-a ip -o addr | cat - <(ssh node-b ip -o addr) | grep 10.77.2.100/")
}

func TestAdoptManifests(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	o.awaitCopy("ssh node-a quorate-agent backup --witness")
	undisturbed := o.watch()
	o.loseEtcd()
	// A manager numbers the Nodes in the order of their creation, so node-b can get the id of node-a.
	o.run(0, `kubectl apply -f "$SAMPLES"/10-nodes.yaml && kubectl patch qnode node-b --subresource status --type merge -p '{"status":{"id":1}}'`)
	o.run(0, `kubectl apply -f "$SAMPLES"`)
	o.retry("kubectl get qcl demo -o yaml | grep 'reason: RecoveryNeeded'")

	o.run(0, `kubectl patch res shop-ip -n demo --type merge -p '{"spec":{"desiredState":"Offline"}}'`)
	o.run(0, `kubectl get res shop-ip -n demo -o yaml | sed 's/name: shop-ip/name: extra/; s/2\.101/2.111/' | kubectl create -f -`)
	o.run(1, "kubectl quorate recover --host node-a --witness",
		"Resource demo/shop-ip differs", "spec.desiredState", "Resource demo/extra is not among", "Nothing was changed")
	o.run(0, "kubectl delete res extra -n demo --timeout=1m")
	o.run(0, `kubectl patch res shop-ip -n demo --type merge -p '{"spec":{"desiredState":"Online"}}'`)
	o.run(0, "kubectl quorate recover --host node-a --witness", "saved from the witness")
	o.run(0, `kubectl apply -f "$SAMPLES"`)
	undisturbed()
}

func TestRestoreOutdatedBackup(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	o.run(0, "kubectl quorate backup demo.json", "Saved Cluster demo")
	o.run(0, "kubectl quorate move rg/shop node-b -n demo --yes")
	o.retry("kubectl get rg news -n demo -o jsonpath='{.status.state} {.status.owner}' | grep 'Online node-a'") // it avoids shop
	undisturbed := o.watch()
	o.loseEtcd()

	raw, err := os.ReadFile(filepath.Join(o.dir, "demo.json"))
	o.Must(err)
	for name, bad := range map[string]struct{ content, want string }{
		"truncated": {string(raw[:len(raw)/2]), "truncated"},
		"newer":     {strings.Replace(string(raw), `"format": 1`, `"format": 2`, 1), "newer version"},
		"foreign":   {regexp.MustCompile(`"clusterID": "\w+"`).ReplaceAllString(string(raw), `"clusterID": "0123456789abcdef"`), "another cluster"},
		"older":     {regexp.MustCompile(`"uid": "\w{8}-`).ReplaceAllString(string(raw), `"uid": "0-`), "created after these objects were saved"},
	} {
		o.Must(os.WriteFile(filepath.Join(o.dir, name), []byte(bad.content), 0o600))
		o.run(1, "kubectl quorate restore "+name, bad.want)
		o.wantEmpty()
	}
	o.run(0, "kubectl quorate restore - <demo.json", "has its identity back")
	o.retry("kubectl get rg shop -n demo -o jsonpath='{.status.owner}' | grep node-b")
	undisturbed()
	o.run(1, "kubectl quorate restore foreign", "another cluster")
}

func TestUndoDeletion(t *testing.T) {
	o := newOperator(bed.Begin(t))
	before := o.Visited(beside.News)
	o.run(0, "kubectl quorate backup demo.json && kubectl quorate backup demo.json")
	o.run(1, "echo notes >notes && kubectl quorate backup notes", "not a backup of this cluster")
	o.run(0, "kubectl delete rg news -n demo")
	bed.NothingOn(t, o.Ctx, "node-b", beside.News)
	o.run(0, "kubectl quorate restore demo.json", "ResourceGroup demo/news")
	if after := o.Served(beside.News, ""); after.Count <= before.Count {
		t.Errorf("the counter went from %d to %d", before.Count, after.Count)
	}
}

// With nothing running, the manager takes the hosts over by itself, and their copies are replaced by empty ones.
func TestRecoverOfflineGroups(t *testing.T) {
	o := newOperator(bed.BeginUnaudited(t, losesEtcd))
	o.run(0, "kubectl quorate offline rg/shop -n demo --yes && kubectl quorate offline rg/news -n demo --yes")
	o.awaitCopy("ssh node-a quorate-agent backup")
	o.loseEtcd()
	o.run(0, `kubectl apply -f "$SAMPLES"/10-nodes.yaml`)
	o.retry("kubectl get qnode -o jsonpath='{.items[*].status.agent.nodeID}' | grep '[0-9] [0-9]'")
	o.run(0, `kubectl apply -f "$SAMPLES"/00-cluster.yaml`)
	o.retry("ssh node-a quorate-agent backup | grep 'previous Cluster'")
	o.run(0, "kubectl quorate recover --host node-a", "ResourceGroup demo/shop")
	o.run(0, "kubectl quorate online rg/shop -n demo --yes && kubectl quorate online rg/news -n demo --yes")
	o.Served(beside.Shop, "")
}
