package drbd

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
	"github.com/quorate/quorate/test/vm/machine"
)

const (
	sample = "../../../../config/samples/replicated-file-server"
	// limit bounds every wait. Emulated machines are slow.
	limit = 4 * time.Minute

	shellPort, ledgerPort = 7000, 7001
	apiServer             = "10.77.3.1"
)

// emulation adapts the sample to guests that stall for seconds, and allows the ledger.
const emulation = `[
{"op": "replace", "path": "/spec/heartbeat/interval", "value": "2s"},
{"op": "replace", "path": "/spec/heartbeat/threshold", "value": 6},
{"op": "add", "path": "/spec/selfFence", "value": {"timeout": "12s"}},
{"op": "add", "path": "/spec/allowedResourceTypes/0/types/-", "value": "GenericApplication"}]`

// bed is the sample's cluster.
type bed struct {
	// ctx ends early if a guest goes down by itself.
	ctx   context.Context //nolint:containedctx // it is the context of one test
	abort context.CancelCauseFunc
	limit time.Duration

	lab             *lab.Lab
	cluster         *observe.Cluster
	http            *http.Client
	bin, image, dir string
	guests          [2]*guest
}

// newBed applies the sample's cluster and nodes. The guests have no power yet.
func newBed(t *testing.T) *bed {
	t.Helper()
	b := newGuests(t, e2etest.UpWithoutCluster(t, lab.Options{Name: "drbd", Hosts: 2}))
	var err error
	b.cluster, err = observe.New(b.lab.Kubeconfig(), "demo")
	beside.Must(t, err)
	for _, g := range b.guests {
		g.provision(t)
	}
	b.createCluster(t)
	return b
}

// newGuests returns a bed without a cluster, whose guests have no disks yet.
func newGuests(t *testing.T, l *lab.Lab) *bed {
	t.Helper()
	b := &bed{lab: l, limit: limit, bin: cmp.Or(os.Getenv("QUORATE_BIN"), "../../../../bin"), dir: t.TempDir()}
	b.ctx, b.abort = context.WithCancelCause(t.Context())
	var err error
	b.image, err = machine.Find(b.bin)
	beside.Must(t, err)
	build := exec.CommandContext(b.ctx, "go", "build", "-ldflags", "-s -w", "-o", b.dir+"/", "./internal/...")
	build.Env, build.Stderr = append(os.Environ(), "CGO_ENABLED=0"), os.Stderr
	beside.Must(t, build.Run())

	b.http = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		return b.lab.Dial(ctx, lab.Client, network, address)
	}}}
	for i := range b.guests {
		b.guests[i] = &guest{bed: b, name: fmt.Sprintf("node-%c", 'a'+i), number: 21 + i}
		t.Cleanup(b.guests[i].powerCut)
	}
	b.guests[0].peer, b.guests[1].peer = b.guests[1], b.guests[0]
	return b
}

// createCluster runs a manager on a host of the lab. The lab's API server doubles as the witness.
func (b *bed) createCluster(t *testing.T) {
	t.Helper()
	admin := b.kubectl(t, "", "config", "view", "--raw", "--minify", "--flatten")
	outside := b.kubectl(t, "", "config", "view", "--minify", "-o", "jsonpath={.clusters[0].cluster.server}")
	inside := b.kubectl(t, "", "--kubeconfig", b.guests[0].file(".kubeconfig"), "config", "view", "--minify", "-o", "jsonpath={.clusters[0].cluster.server}")
	b.kubectl(t, "", "create", "namespace", "quorate-witness")
	b.kubectl(t, strings.ReplaceAll(admin, outside, inside), "-n", "quorate-system", "create", "secret", "generic", "demo-witness", "--from-file=kubeconfig=/dev/stdin")
	b.kubectl(t, "", "apply", "-f", sample+"/00-cluster.yaml", "-f", sample+"/10-nodes.yaml")
	b.kubectl(t, "", "patch", "clusters.quorate.io", "demo", "--type=json", "-p", emulation)
	go func() {
		_, err := b.lab.Exec(b.ctx, "node-a", "sh", "-ec", "exec /opt/quorate/bin/quorate-manager --kubeconfig /opt/quorate/etc/manager.kubeconfig "+
			"--namespace quorate-system --metrics-bind-address 0 --health-probe-bind-address 0 --leader-elect=false >/var/log/manager.log 2>&1")
		b.abort(fmt.Errorf("the manager has exited: %w", err))
	}()
}

// must is beside.Must with the state of the cluster.
func (b *bed) must(t *testing.T, err error) {
	t.Helper()
	if err == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for _, g := range b.guests {
		out, _ := g.post(ctx, shellPort, "cat /proc/drbd; dmesg | tail -n 40")
		t.Logf("%s:\n%s", g.name, out)
	}
	t.Fatal(cmp.Or(context.Cause(b.ctx), err))
}

// kubectl runs kubectl, or its plugin, as the administrator.
func (b *bed) kubectl(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	program := filepath.Join(cmp.Or(os.Getenv("KUBEBUILDER_ASSETS"), filepath.Join(b.bin, "controlplane")), "kubectl")
	if args[0] == "quorate" {
		program, args = filepath.Join(b.bin, "kubectl-quorate"), append(args[1:], "-n", "demo", "--timeout", b.limit.String())
	}
	cmd := exec.CommandContext(b.ctx, program, args...)
	cmd.Stdin, cmd.Env = strings.NewReader(stdin), []string{"KUBECONFIG=" + b.lab.AdminKubeconfig(), "HOME=" + b.dir}
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.must(t, fmt.Errorf("%s %v: %w: %s", filepath.Base(program), args, err, out))
	}
	return string(out)
}

// instance waits until the guest's instance of a disk meets a condition, and returns it.
func (g *guest) instance(t *testing.T, disk, what string, met func(v1alpha1.ResourceInstance) bool) (found v1alpha1.ResourceInstance) {
	t.Helper()
	g.must(t, observe.Wait(g.ctx, g.limit, fmt.Sprintf("%s on %s %s", disk, g.name, what), func(ctx context.Context) (bool, string, error) {
		time.Sleep(200 * time.Millisecond)
		r, err := g.cluster.Resource(ctx, disk)
		if err != nil {
			return false, "", err
		}
		i := slices.IndexFunc(r.Status.Instances, func(i v1alpha1.ResourceInstance) bool { return i.Node == g.name })
		if i >= 0 {
			found = r.Status.Instances[i]
		}
		return i >= 0 && met(found), fmt.Sprintf("%s (%s) %+v", r.Status.State, r.Status.Message, r.Status.Instances), nil
	}))
	return found
}

// reports waits until the guest's instance has a reason, and checks that its message has the given parts.
func (g *guest) reports(t *testing.T, disk, reason string, parts ...string) {
	t.Helper()
	found := g.instance(t, disk, "reports "+reason, func(i v1alpha1.ResourceInstance) bool { return i.Reason == reason })
	for _, part := range parts {
		if !strings.Contains(found.Message, part) {
			t.Errorf("the message %q lacks %q", found.Message, part)
		}
	}
}

// mirrored waits until the group is online and its disk, GROUP-disk, has a replica in sync. It returns the primary.
func (b *bed) mirrored(t *testing.T, group string) (primary *guest) {
	t.Helper()
	b.must(t, observe.Wait(b.ctx, b.limit, group+" is online and in sync", func(ctx context.Context) (bool, string, error) {
		time.Sleep(500 * time.Millisecond)
		g, groupErr := b.cluster.Group(ctx, group)
		r, err := b.cluster.Resource(ctx, group+"-disk")
		if err := cmp.Or(groupErr, err); err != nil {
			return false, "", err
		}
		state := fmt.Sprintf("%s; %s %+v", observe.Describe(g), r.Status.Message, r.Status.Instances)
		unfit := slices.ContainsFunc(r.Status.Instances, func(i v1alpha1.ResourceInstance) bool { return !i.Fit || !i.InSync })
		if primary = b.guests[0]; g.Status.Owner != primary.name {
			primary = primary.peer
		}
		if g.Status.State != v1alpha1.GroupOnline || len(r.Status.Instances) != 2 || unfit {
			return false, state, nil
		}
		// The status may be from before the last fault, so ask DRBD as well.
		_, err = primary.post(ctx, shellPort, fmt.Sprintf(
			"grep -q '^ *%d: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate' /proc/drbd", r.Spec.ReplicatedDisk.Minor))
		return err == nil, state, nil
	}))
	return primary
}
