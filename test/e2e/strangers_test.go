package e2e

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
)

// agentStatus is what `quorate-agent status` tells on a host.
func agentStatus(ctx context.Context, host string) (string, error) {
	return bed.Exec(ctx, host, "/opt/quorate/bin/quorate-agent", "status", "-o", "json")
}

// An agent with another key never joins, disturbs nobody, and says why; with the right one it joins again.
func TestWrongKey(t *testing.T) {
	c := bed.Begin(t)
	before := epochs(c)
	const host, cached = "node-c", "/var/lib/quorate/cluster.json"
	link := lab.Link{A: host, B: "api", Network: "mgmt"} // or it would read the right key from the API
	c.Must(c.Cut(c.Ctx, link))
	c.Must(c.StopProcess(c.Ctx, host, "agent"))
	content := c.Host(host).Exec("cat", cached)
	var settings map[string]any
	c.Must(json.Unmarshal([]byte(content), &settings))
	other := make([]byte, 32)
	_, err := rand.Read(other)
	c.Must(err)
	settings["keys"] = [][]byte{other}
	changed, err := json.Marshal(settings)
	c.Must(err)
	c.Must(c.ExecStreams(c.Ctx, lab.Streams{In: strings.NewReader(string(changed))}, host, "sh", "-ec", "cat > "+cached))
	a, b := c.Watch(shop), c.Watch(news)
	c.Must(c.StartProcess(c.Ctx, host, "agent"))
	c.Within(20*time.Second).Await("the agent says that its key is wrong", func(ctx context.Context) (bool, string, error) {
		out, err := agentStatus(ctx, host)
		return err == nil && strings.Contains(out, v1alpha1.ProblemWrongKey), out, err
	})
	c.AwaitNodes(v1alpha1.NodeDown, host)
	out, err := agentStatus(c.Ctx, "node-a")
	c.Must(err)
	if !strings.Contains(out, v1alpha1.ProblemWrongKey) {
		t.Errorf("node-a does not tell that it drops what %s sends: %s", host, out)
	}
	quiet(t, shop, a)
	quiet(t, news, b)
	if after := epochs(c); after != before {
		t.Errorf("moved: %s before, %s after", before, after)
	}
	c.Must(c.Heal(c.Ctx, link)) // it reads the right key
	c.AwaitUp(host)
}

// An agent that is told another cluster's name never joins, and says why.
func TestWrongCluster(t *testing.T) {
	c := bed.Begin(t)
	before := epochs(c)
	const host = "node-c"
	c.Must(c.StopProcess(c.Ctx, host, "agent"))
	out := c.Host(host).Run(fmt.Sprintf(`mkdir -p /tmp/state /tmp/run
timeout 5 /opt/quorate/bin/quorate-agent run --node %s --cluster elsewhere --kubeconfig /opt/quorate/etc/agent.kubeconfig \
  --state-dir /tmp/state --run-dir /tmp/run 2>&1 || true`, host))
	if !strings.Contains(out, "elsewhere") || !strings.Contains(out, "demo") {
		t.Errorf("the agent does not say that its node is of another cluster:\n%s", out)
	}
	if after := epochs(c); after != before {
		t.Errorf("moved: %s before, %s after", before, after)
	}
	c.Must(c.StartProcess(c.Ctx, host, "agent"))
	c.AwaitUp(host)
}
