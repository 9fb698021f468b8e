package causes

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
)

// TestClonedHost runs a copy of node-b's agent, with its state and credentials, on the host of node-c.
func TestClonedHost(t *testing.T) {
	c := bed.Begin(t)
	const original, clone = "node-b", "node-c"
	c.Must(c.StopProcess(c.Ctx, clone, "agent"))
	c.AwaitNodes(v1alpha1.NodeDown, clone)
	// The running agent may replace a file during the copy.
	c.Host(original).Eventually("rm -rf /tmp/clone && cp -a /var/lib/quorate /tmp/clone && cp /opt/quorate/etc/agent.kubeconfig /tmp/clone")
	var state bytes.Buffer
	c.Must(c.ExecStreams(c.Ctx, lab.Streams{Out: &state, Err: c.Output()}, original, "tar", "-C", "/tmp", "-c", "clone"))
	c.Must(c.ExecStreams(c.Ctx, lab.Streams{In: &state, Err: c.Output()}, clone, "tar", "-C", "/run", "-x"))
	before := c.Node(original).Status.Agent
	c.Host(clone).Run(`setsid "$1" run --node "$2" --cluster demo --kubeconfig /run/clone/agent.kubeconfig --state-dir /run/clone `+
		`--run-dir /run/clone-run --cgroup-root /sys/fs/cgroup/clone --sysrq-trigger "" >/run/clone.log 2>&1 </dev/null &`, agentBinary, original)

	c.Await("the clone to be reported", func(context.Context) (bool, string, error) {
		status := c.Node(original).Status
		if status.Agent.Incarnation != before.Incarnation || len(status.Agent.Problems) > 0 {
			t.Fatalf("the clone has overwritten the status: %+v", status.Agent)
		}
		log, _ := c.Host(clone).Try("tail /run/clone.log")
		return status.DuplicateAgent != nil, log, nil
	})
	out := awaitStatus(c, "qnode/"+original, "DuplicateAgent", "10.77.1.13", "stop quorate-agent")
	if strings.Contains(out, "cables") || strings.Contains(out, "MissingAddress") {
		t.Error("status blames the network")
	}
	// The local status is written a moment after the report.
	c.Host(clone).Eventually("{ " + agentBinary + " status --run-dir /run/clone-run || true; } | grep 'probably a clone'")
	c.PowerCut(clone)
	// Status would show the last report for three more minutes.
	c.Kubectl("--kubeconfig", c.AdminKubeconfig(), "patch", "qnode", original, "--subresource=status", "--type=merge", "-p", `{"status":{"duplicateAgent":null}}`)
}
