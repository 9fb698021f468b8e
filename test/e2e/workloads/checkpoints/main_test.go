package checkpoints

import (
	"fmt"
	"os"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	a, b = "node-a", "node-b"
	root = "/var/lib/settings"
)

var demo = metav1.ObjectMeta{Name: "demo"}

var bed = &e2etest.Suite{Options: lab.Options{Name: "checkpoints", Hosts: 2}, Samples: "two-node", Sites: e2etest.Demo, Prepare: prepare}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

func prepare(c *e2etest.Test) {
	c.Patch(c.DemoCluster(), `{"spec": {"quarantine": {"threshold": 0}}}`) // the tests cut the power more often than quarantine allows
	allow(c, root)
}

// allow sets the Cluster's one checkpoint root.
func allow(c *e2etest.Test, path string) {
	c.Helper()
	c.Patch(c.DemoCluster(), fmt.Sprintf(`[{"op": "add", "path": "/spec/allowedResourceTypes/0/checkpointRoots", "value": [%q]}]`, path))
}

// The application copies its setting to /run when it starts, and writes one more file when it stops.
const manifests = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: NAME, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: NAME, namespace: demo}
spec:
  groupName: NAME
  type: GenericApplication
  checkpoints: [{path: /var/lib/settings/NAME}]
  genericApplication:
    command:
    - /bin/sh
    - -c
    - |
      cd /var/lib/settings/NAME
      trap 'echo "stopped on $(hostname)" >last-stop; exit' TERM
      cat setting >/run/NAME.started
      while :; do sleep 3600 & wait; done
`

// app is a group without a disk, whose one resource has a checkpoint.
type app struct {
	*e2etest.Test
	name string
}

// startApp starts an application on node-a, whose files seed the checkpoint.
func startApp(c *e2etest.Test, name string, autonomy v1alpha1.AutonomyPolicy) *app {
	c.Helper()
	p := &app{Test: c, name: name}
	p.Must(p.Cluster.SetAutonomy(p.Ctx, "demo", autonomy))
	p.run(a, "echo seed >setting")
	p.run(b, "echo original of b >setting")
	p.Create(strings.ReplaceAll(manifests, "NAME", name))
	p.Defer((*e2etest.Test).RepairLab) // before the deletion
	p.awaitStart(a, "seed")
	p.awaitState(v1alpha1.CheckpointSaved)
	return p
}

// run executes a script in the checkpointed directory of a host.
func (p *app) run(host, script string) string {
	p.Helper()
	return p.Host(host).Run(`mkdir -p "$1"; cd "$1"; `+script, root+"/"+p.name)
}

func (p *app) want(host, script, want string) {
	p.Helper()
	if got := p.run(host, script); got != want {
		p.Errorf("%s on %s: %q, want %q", script, host, got, want)
	}
}

// awaitStart waits until the application has started on the host, and checks the setting that it found.
func (p *app) awaitStart(host, setting string) {
	p.Helper()
	file := "/run/" + p.name + ".started"
	p.Host(host).Eventually("test -s " + file)
	p.want(host, "cat "+file+"; rm "+file, setting)
}

// change replaces the setting on the owner, and waits until the hosts have stored it.
func (p *app) change(owner, setting string, hosts ...string) {
	p.Helper()
	p.run(owner, "echo "+setting+" >setting.new; mv setting.new setting")
	for _, host := range hosts {
		p.Host(host).Eventually("grep -qa " + setting + " /var/lib/quorate/checkpoints/*.save")
	}
}

func (p *app) awaitState(state v1alpha1.CheckpointState) *v1alpha1.Resource {
	p.Helper()
	return p.AwaitResource(p.name, "the checkpoint is "+string(state), func(r *v1alpha1.Resource) bool {
		return r.Status.Checkpoint != nil && r.Status.Checkpoint.State == state
	})
}
