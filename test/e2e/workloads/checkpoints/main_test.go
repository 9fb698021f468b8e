package checkpoints

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	a, b = "node-a", "node-b"
	root = "/var/lib/settings"
)

var (
	bed  *beside.Bed
	must = beside.Must
	demo = metav1.ObjectMeta{Name: "demo"}
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "checkpoints", Hosts: 2}, "../../../../config/samples/two-node", prepare))
}

func prepare(ctx context.Context, b *beside.Bed) error {
	bed = b
	// The tests cut the power more often than quarantine allows.
	patch := client.RawPatch(types.MergePatchType, []byte(`{"spec": {"quarantine": {"threshold": 0}}}`))
	return errors.Join(b.Cluster.Patch(ctx, &v1alpha1.Cluster{ObjectMeta: demo}, patch), allow(ctx, root), b.Home(ctx, beside.Shop, beside.News))
}

// allow sets the Cluster's one checkpoint root.
func allow(ctx context.Context, path string) error {
	patch := fmt.Appendf(nil, `[{"op": "add", "path": "/spec/allowedResourceTypes/0/checkpointRoots", "value": [%q]}]`, path)
	return bed.Cluster.Patch(ctx, &v1alpha1.Cluster{ObjectMeta: demo}, client.RawPatch(types.JSONPatchType, patch))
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
	t    *testing.T
	ctx  context.Context
	name string
}

// begin starts an application on node-a, whose files seed the checkpoint.
func begin(t *testing.T, name string, autonomy v1alpha1.AutonomyPolicy) *app {
	t.Helper()
	p := &app{t: t, ctx: t.Context(), name: name}
	must(t, bed.Home(p.ctx, beside.Shop, beside.News))
	must(t, bed.Cluster.SetAutonomy(p.ctx, "demo", autonomy))
	p.run(a, "echo seed >setting")
	p.run(b, "echo original of b >setting")
	beside.Create(t, p.ctx, bed.Cluster, strings.ReplaceAll(manifests, "NAME", name), func(context.Context) {})
	p.ctx = bed.Begin(t, beside.Site{Group: name})
	p.awaitStart(a, "seed")
	p.awaitState(v1alpha1.CheckpointSaved)
	return p
}

// run executes a script in the checkpointed directory of a host.
func (p *app) run(host, script string) string {
	p.t.Helper()
	out, err := bed.Exec(p.ctx, host, "sh", "-ec", `mkdir -p "$0"; cd "$0"; `+script, root+"/"+p.name)
	if err != nil {
		p.t.Fatalf("%s on %s: %v: %s", script, host, err, out)
	}
	return strings.TrimSpace(out)
}

func (p *app) want(host, script, want string) {
	p.t.Helper()
	if got := p.run(host, script); got != want {
		p.t.Errorf("%s on %s: %q, want %q", script, host, got, want)
	}
}

func (p *app) await(host, script string) {
	p.t.Helper()
	must(p.t, observe.Wait(p.ctx, beside.Recovery, host+": "+script, func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, host, "sh", "-c", script)
		return err == nil, out, nil
	}))
}

// awaitStart waits until the application has started on the host, and checks the setting that it found.
func (p *app) awaitStart(host, setting string) {
	p.t.Helper()
	file := "/run/" + p.name + ".started"
	p.await(host, "test -s "+file)
	p.want(host, "cat "+file+"; rm "+file, setting)
}

// change replaces the setting on the owner, and waits until the hosts have stored it.
func (p *app) change(owner, setting string, hosts ...string) {
	p.t.Helper()
	p.run(owner, "echo "+setting+" >setting.new; mv setting.new setting")
	for _, host := range hosts {
		p.await(host, "grep -qa "+setting+" /var/lib/quorate/checkpoints/*.save")
	}
}

func (p *app) awaitState(state v1alpha1.CheckpointState) (r *v1alpha1.Resource) {
	p.t.Helper()
	must(p.t, observe.Wait(p.ctx, beside.Recovery, "the checkpoint is "+string(state), func(ctx context.Context) (ok bool, seen string, err error) {
		if r, err = bed.Cluster.Resource(ctx, p.name); err != nil {
			return false, "", err
		}
		return r.Status.Checkpoint != nil && r.Status.Checkpoint.State == state, fmt.Sprintf("%+v", r.Status.Checkpoint), nil
	}))
	return r
}

func (p *app) kill(hosts ...string) {
	p.t.Helper()
	for _, host := range hosts {
		_, err := bed.Kill(p.ctx, host)
		must(p.t, err)
	}
}

func (p *app) patch(object client.Object, patch string) {
	p.t.Helper()
	must(p.t, bed.Cluster.Patch(context.WithoutCancel(p.ctx), object, client.RawPatch(types.MergePatchType, []byte(patch))))
}
