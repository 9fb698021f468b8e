package custom

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// awaitFinding waits until `kubectl quorate validate` prints the text.
func awaitFinding(t *testing.T, ctx context.Context, text string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, "validate prints "+text, func(ctx context.Context) (bool, string, error) {
		c := exec.CommandContext(ctx, filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), "validate", "-o", "json")
		c.Env = append(os.Environ(), "KUBECONFIG="+bed.Kubeconfig())
		out, _ := c.CombinedOutput() // it exits with 1 when a check fails
		return strings.Contains(string(out), text), string(out), nil
	}))
}

// The sample runs the example driver through an agent restart, a blackout, a crash of its worker and a power cut.
func TestSample(t *testing.T) {
	ctx := bed.Begin(t, beside.Site{Group: "intake"})
	const files = "/srv/quorate/intake/files"
	install(t, ctx, drivers+"directory-watcher", read(t, config+"/drivers/directory-watcher"), "node-b", "node-c")
	shell(t, ctx, "node-b", "quorate-agent driver test directory-watcher directory=/tmp/drop command=/bin/true")
	beside.Create(t, ctx, bed.Cluster, read(t, config+"/samples/custom.yaml"), func(context.Context) {})
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "intake", "node-c"))
	awaitFinding(t, ctx, "(MissingTool): install what is missing on node-a")
	process := func(host, name string) {
		t.Helper()
		shell(t, ctx, host, "echo data >"+files+"/.new; mv "+files+"/.new "+files+"/incoming/"+name)
		eventually(t, ctx, host, "test -e "+files+"/done/"+name+" && grep -q "+name+" /run/quorate/logs/demo.intake-watcher.log")
	}
	worker := func() string { return shell(t, ctx, "node-c", "cat /run/quorate/custom/*/state/pid") }
	process("node-c", "first")
	before := worker()

	restartAgent(t, ctx, "node-c")
	for _, host := range bed.Hosts[1:] {
		must(t, bed.Cut(ctx, lab.Link{A: host, B: "all"}))
	}
	eventually(t, ctx, "node-c", "grep -qx 'frozen 1' /sys/fs/cgroup/quorate/custom-*/service/cgroup.events")
	for _, host := range bed.Hosts[1:] {
		must(t, bed.Heal(ctx, lab.Link{A: host, B: "all"}))
	}
	process("node-c", "second")
	if after := worker(); after != before {
		t.Errorf("the worker was process %s, and is %s after an agent restart and a blackout", before, after)
	}

	shell(t, ctx, "node-c", "kill -9 "+before)
	eventually(t, ctx, "node-c", "grep -vx "+before+" /run/quorate/custom/*/state/pid")
	process("node-c", "third")

	_, err := bed.Kill(ctx, "node-c")
	must(t, err)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "intake", "node-b"))
	process("node-b", "fourth")
	eventually(t, ctx, "node-b", "cd "+files+"/done && test -e first -a -e second -a -e third")
}

// flagDriver is not contained: its resource is a file, which only the driver can remove.
const flagDriver = `#!/bin/sh
case $1 in
describe) printf 'protocol 1\ncontained no\nparameter path required\n' >&3 ;;
validate) [ ! -e /run/refuse ] || { echo failed this host is unsuitable >&3; exit; } ;;
online) echo progress waiting for the gate >&3; until [ -e /run/gate ]; do sleep 0.1; done; touch "$QUORATE_PARAM_path" ;;
offline|terminate) rm -f "$QUORATE_PARAM_path" ;;
*) [ -e "$QUORATE_PARAM_path" ] || { echo stopped >&3; exit; } ;;
esac
echo ok >&3
`

// flagSecret is the one Secret that the lab lets agents read.
const flagSecret = `
apiVersion: v1
kind: Secret
metadata: {name: lab-tsig, namespace: demo}
stringData: {path: /run/secret-flag}
`

const flagGroup = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: flag, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: flag-file, namespace: demo}
spec:
  groupName: flag
  type: Custom
  separateMonitor: true
  custom: {driver: flag, secretParameters: [{name: path, secretKeyRef: {name: lab-tsig, key: path}}]}
`

// When the agent hangs, the guardian has the driver terminate the resource, with the secret parameter of its start.
func TestGuardianTerminates(t *testing.T) {
	ctx := bed.Begin(t, beside.Site{Group: "flag"})
	must(t, bed.Home(ctx))
	install(t, ctx, drivers+"flag", flagDriver, bed.Hosts...)
	shell(t, ctx, "node-a", "touch /run/refuse")
	shell(t, ctx, "node-b", "touch /run/gate")
	must(t, bed.Cluster.Create(ctx, beside.Objects(t, flagSecret)[0]))
	beside.Create(t, ctx, bed.Cluster, flagGroup, func(ctx context.Context) { shell(t, ctx, "node-b", "test ! -e /run/secret-flag") })
	awaitMessage(t, ctx, "flag-file", "waiting for the gate")
	shell(t, ctx, "node-c", "touch /run/gate")
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "flag", "node-c"))
	awaitFinding(t, ctx, "this host is unsuitable (InvalidSpec): correct the resource's spec, or remove node-a")

	shell(t, ctx, "node-c", "test -e /run/secret-flag; kill -STOP $(pgrep -f '[q]uorate-agent run')")
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "flag", "node-b"))
	// The gate in /run shows that the host was not reset.
	shell(t, ctx, "node-c", "test ! -e /run/secret-flag -a -e /run/gate")
	must(t, bed.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, "node-c"))
}

const brokenGroup = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: NAME, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: NAME, namespace: demo}
spec: {groupName: NAME, type: Custom, possibleOwners: [node-a], pendingTimeout: 5s, restart: {policy: Never}, custom: {driver: NAME}}
`

const brokenDriver = `#!/bin/sh
case $1 in
FAULT ;;
describe) printf 'protocol 1\ncontained yes\nok\n' ;;
isAlive) echo stopped ;;
*) echo ok ;;
esac >&3
`

// Each broken driver fails its own resource with a clear message, and the shop on the same host keeps running.
func TestBrokenDrivers(t *testing.T) {
	ctx := bed.Begin(t, beside.Shop)
	must(t, bed.Home(ctx, beside.Shop))
	before := bed.Visited(t, ctx, beside.Shop)
	cases := map[string]struct{ fault, want string }{
		"hangs":    {"online) setsid sleep 4711 & sleep 4711", "no progress for"},
		"nonsense": {"online) echo lorem ipsum", `"lorem ipsum" is not a reply to online`},
		"floods":   {"online) head -c 30000000 /dev/zero >&2; yes progress", "more than 100000 lines"},
		"escapes":  {`online) printf 'failed \033[2J\n'`, `failed: \u001b[2J`},
		"newer":    {"describe) setsid sleep 4711 & echo protocol 2", `speaks protocol "2"`},
	}
	var manifests []string
	for name, tc := range cases {
		install(t, ctx, drivers+name, strings.Replace(brokenDriver, "FAULT", tc.fault, 1), "node-a")
		manifests = append(manifests, strings.ReplaceAll(brokenGroup, "NAME", name))
	}
	beside.Create(t, ctx, bed.Cluster, strings.Join(manifests, "---"), func(context.Context) {})
	for name, tc := range cases {
		awaitMessage(t, ctx, name, tc.want)
	}
	eventually(t, ctx, "node-a", "! pgrep -fx 'sleep 4711' && test $(du -sm /run/quorate/logs | cut -f 1) -lt 20")
	if after := bed.Visited(t, ctx, beside.Shop); after.Host != before.Host || after.PID != before.PID {
		t.Errorf("the shop was %+v, and is %+v", before, after)
	}
}
