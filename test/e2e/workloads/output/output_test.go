package output

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "output"}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// front has an application that fails while /run/broken exists on its host, and prints that file. pool runs on all nodes.
const manifests = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: front, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a, node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: front-app, namespace: demo}
spec:
  groupName: front
  type: GenericApplication
  restart: {threshold: 1}
  genericApplication:
    command: [/bin/sh, -c, 'echo started on $QUORATE_NODE; until cat /run/broken 2>/dev/null; do sleep 0.2; done; exit 3']
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: pool, namespace: demo}
spec: {clusterName: demo, mode: LoadBalanced}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: pool-app, namespace: demo}
spec:
  groupName: pool
  type: GenericApplication
  genericApplication:
    command: [/bin/sh, -c, 'echo member on $QUORATE_NODE; exec sleep 1000']
`

// logs runs kubectl quorate logs as a user, and checks its exit code and output.
func logs(c *e2etest.Test, user, line string, code int, parts ...string) {
	c.Helper()
	out, got := c.TryKubectl(append([]string{"quorate", "logs", "--kubeconfig", c.AdminKubeconfig(), "--as", user}, strings.Fields(line)...)...)
	c.Logf("kubectl quorate logs %s --as %s:\n%s", line, user, out)
	for _, part := range parts {
		if got != code || !strings.Contains(out, part) {
			c.Errorf("want exit code %d and %q, got exit code %d", code, part, got)
		}
	}
}

func TestNamespaceUserReadsOutput(t *testing.T) {
	c := bed.Begin(t)
	for user, namespace := range map[string]string{"tenant": "demo", "neighbour": "default"} {
		c.Kubectl("--kubeconfig", c.AdminKubeconfig(), "create", "rolebinding", user, "-n", namespace, "--clusterrole=quorate-operator", "--user", user)
	}
	c.Create(manifests)
	c.AwaitOnline("front", "node-a")
	logs(c, "tenant", "front -n demo", 0, "started on node-a\n")
	logs(c, "neighbour", "front -n demo", 2, "forbidden")

	c.Host("node-a").Run(`printf 'unknown directive \033[2J\n' >/run/broken`)
	c.Defer(func(c *e2etest.Test) { c.RunOnAll("rm -f /run/broken") })
	c.AwaitOnline("front", "node-b")
	logs(c, "tenant", "rg/front -n demo", 0, "started on node-b\n", "add --node node-a")
	logs(c, "tenant", "front -n demo --node node-a --tail 1", 0, `unknown directive \u001b[2J`)

	c.AwaitResource("pool-app", "runs on all nodes", func(r *v1alpha1.Resource) bool {
		return len(r.Status.Members) == len(c.Hosts) && r.Status.State == v1alpha1.ResourceOnline
	})
	logs(c, "tenant", "pool -n demo", 0, "==> pool-app on node-a <==\nmember on node-a\n", "==> pool-app on node-c <==\nmember on node-c\n")

	c.RunOnAll("echo port in use >/run/broken")
	message := c.AwaitMessage("front-app", "port in use").Status.Message
	c.Log("status.message:", message)
	if strings.Count(message, "started on") != 1 {
		c.Error("the message does not quote exactly one attempt")
	}

	var left v1alpha1.LogRequestList
	c.Must(c.Cluster.List(c.Ctx, &left))
	if len(left.Items) > 0 {
		c.Errorf("%d LogRequests are left", len(left.Items))
	}
}
