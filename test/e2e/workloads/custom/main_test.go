package custom

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	config  = "../../../../config"
	drivers = "/opt/quorate/drivers/"
)

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "custom", Hosts: 3, Disks: 6}, config+"/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		cluster := &v1alpha1.Cluster{}
		cluster.Name = "demo"
		const allow = `[{"op": "replace", "path": "/spec/allowedResourceTypes/0/types", "value": ["*"]}]`
		if err := b.Cluster.Patch(ctx, cluster, client.RawPatch(types.JSONPatchType, []byte(allow))); err != nil {
			return err
		}
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

func read(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	must(t, err)
	return string(raw)
}

func shell(t *testing.T, ctx context.Context, host, script string, args ...string) string {
	t.Helper()
	out, err := bed.Exec(ctx, host, append([]string{"sh", "-ec", script}, args...)...)
	must(t, err)
	return strings.TrimSpace(out)
}

// install writes an executable file on hosts.
func install(t *testing.T, ctx context.Context, path, content string, hosts ...string) {
	t.Helper()
	for _, host := range hosts {
		shell(t, ctx, host, `mkdir -p "${0%/*}"; printf %s "$1" >"$0.new"; chmod 755 "$0.new"; mv "$0.new" "$0"`, path, content)
	}
}

func eventually(t *testing.T, ctx context.Context, host, script string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, host+": "+script, func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, host, "sh", "-c", script)
		return err == nil, out, nil
	}))
}

// awaitMessage waits until a resource's status message contains the text.
func awaitMessage(t *testing.T, ctx context.Context, name, text string) (r *v1alpha1.Resource) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, name+" shows "+text, func(ctx context.Context) (_ bool, _ string, err error) {
		if r, err = bed.Cluster.Resource(ctx, name); err != nil {
			return false, "", err
		}
		return strings.Contains(r.Status.Message, text), fmt.Sprintf("%s: %s", r.Status.State, r.Status.Message), nil
	}))
	return r
}

// restartAgent kills a host's agent, and waits until another one answers.
func restartAgent(t *testing.T, ctx context.Context, host string) {
	t.Helper()
	old := shell(t, ctx, host, "pgrep -f '[q]uorate-agent run'")
	must(t, bed.KillProcess(ctx, host, "agent"))
	eventually(t, ctx, host, "! kill -0 "+old+" && curl -s --unix-socket /run/quorate/agent.sock http://localhost/v1/status")
}
