package samples

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const samples = "../../../../config/samples/"

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "samples"}, samples+"demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

func begin(t *testing.T) context.Context {
	t.Helper()
	ctx := bed.Begin(t)
	must(t, bed.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, bed.Hosts...))
	beside.Audit(t, bed.Lab)
	return ctx
}

// apply creates the objects of a sample, and deletes them when the test ends. It acts as the administrator, who may create Secrets.
func apply(t *testing.T, ctx context.Context, file string) {
	t.Helper()
	manifests, err := os.ReadFile(samples + file)
	must(t, err)
	config, err := bed.SetupConfig()
	must(t, err)
	admin, err := observe.NewForConfig(config, "demo")
	must(t, err)
	beside.Create(t, ctx, admin, string(manifests), func(context.Context) {})
}

// run runs a script on a host and returns its output.
func run(t *testing.T, ctx context.Context, host, script string) string {
	t.Helper()
	out, err := bed.Exec(ctx, host, "sh", "-ec", script)
	if err != nil {
		t.Fatalf("on %s: %s: %v: %s", host, script, err, out)
	}
	return strings.TrimSpace(out)
}

// await waits until a script succeeds on a host.
func await(t *testing.T, ctx context.Context, host, script string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, script, func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, host, "sh", "-ec", script)
		return err == nil, fmt.Sprint(out, err), nil
	}))
}
