package custom

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// awaitFinding waits until `kubectl quorate validate` prints the text.
func awaitFinding(c *e2etest.Test, text string) {
	c.Helper()
	c.Await("validate prints "+text, func(context.Context) (bool, string, error) {
		out, _ := c.TryQuorate("validate", "-o", "json") // it exits with 1 when a check fails
		return strings.Contains(out, text), out, nil
	})
}

// The sample runs the example driver through an agent restart, a blackout, a crash of its worker and a power cut.
func TestSample(t *testing.T) {
	c := bed.Begin(t)
	const files = "/srv/quorate/intake/files"
	install(c, drivers+"directory-watcher", c.ReadFile(config+"/drivers/directory-watcher"), "node-b", "node-c")
	c.Host("node-b").Run("quorate-agent driver test directory-watcher directory=/tmp/drop command=/bin/true")
	c.Create(c.ReadFile(config + "/samples/custom.yaml"))
	c.AwaitOnline("intake", "node-c")
	awaitFinding(c, "(MissingTool): install what is missing on node-a")
	process := func(host, name string) {
		t.Helper()
		c.Host(host).Run("echo data >" + files + "/.new; mv " + files + "/.new " + files + "/incoming/" + name)
		c.Host(host).Eventually("test -e " + files + "/done/" + name + " && grep -q " + name + " /run/quorate/logs/demo.intake-watcher.log")
	}
	worker := func() string { return c.Host("node-c").Run("cat /run/quorate/custom/*/state/pid") }
	process("node-c", "first")
	before := worker()

	restartAgent(c, "node-c")
	for _, host := range c.Hosts[1:] {
		c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all"}))
	}
	c.Host("node-c").Eventually("grep -qx 'frozen 1' /sys/fs/cgroup/quorate/custom-*/service/cgroup.events")
	for _, host := range c.Hosts[1:] {
		c.Must(c.Heal(c.Ctx, lab.Link{A: host, B: "all"}))
	}
	process("node-c", "second")
	if after := worker(); after != before {
		t.Errorf("the worker was process %s, and is %s after an agent restart and a blackout", before, after)
	}

	c.Host("node-c").Run("kill -9 " + before)
	c.Host("node-c").Eventually("grep -vx " + before + " /run/quorate/custom/*/state/pid")
	process("node-c", "third")

	c.PowerCut("node-c")
	c.AwaitOnline("intake", "node-b")
	process("node-b", "fourth")
	c.Host("node-b").Eventually("cd " + files + "/done && test -e first -a -e second -a -e third")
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
	c := bed.Begin(t)
	install(c, drivers+"flag", flagDriver, c.Hosts...)
	c.Host("node-a").Run("touch /run/refuse")
	c.Host("node-b").Run("touch /run/gate")
	c.Must(c.Cluster.Create(c.Ctx, beside.Objects(t, flagSecret)[0]))
	c.Create(flagGroup, func(c *e2etest.Test) { c.Host("node-b").Run("test ! -e /run/secret-flag") })
	c.AwaitMessage("flag-file", "waiting for the gate")
	c.Host("node-c").Run("touch /run/gate")
	c.AwaitOnline("flag", "node-c")
	awaitFinding(c, "this host is unsuitable (InvalidSpec): correct the resource's spec, or remove node-a")

	c.Host("node-c").Run("test -e /run/secret-flag; kill -STOP $(pgrep -f '[q]uorate-agent run')")
	c.AwaitOnline("flag", "node-b")
	// The gate in /run shows that the host was not reset.
	c.Host("node-c").Run("test ! -e /run/secret-flag -a -e /run/gate")
	c.AwaitUp("node-c")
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
	c := bed.Begin(t)
	before := c.Visited(beside.Shop)
	cases := map[string]struct{ fault, want string }{
		"hangs":    {"online) setsid sleep 4711 & sleep 4711", "no progress for"},
		"nonsense": {"online) echo lorem ipsum", `"lorem ipsum" is not a reply to online`},
		"floods":   {"online) head -c 30000000 /dev/zero >&2; yes progress", "more than 100000 lines"},
		"escapes":  {`online) printf 'failed \033[2J\n'`, `failed: \u001b[2J`},
		"newer":    {"describe) setsid sleep 4711 & echo protocol 2", `speaks protocol "2"`},
	}
	var manifests []string
	for name, tc := range cases {
		install(c, drivers+name, strings.Replace(brokenDriver, "FAULT", tc.fault, 1), "node-a")
		manifests = append(manifests, strings.ReplaceAll(brokenGroup, "NAME", name))
	}
	c.Create(strings.Join(manifests, "---"))
	for name, tc := range cases {
		c.AwaitMessage(name, tc.want)
	}
	c.Host("node-a").Eventually("! pgrep -fx 'sleep 4711' && test $(du -sm /run/quorate/logs | cut -f 1) -lt 20")
	c.WantSameProcess(before, c.Visited(beside.Shop))
}
