package samples

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/test/e2e/beside"
)

// kubectlDelete runs `kubectl quorate delete` as an operator without a terminal, and checks its exit code and output.
func kubectlDelete(t *testing.T, ctx context.Context, args string, code int, want ...string) {
	t.Helper()
	c := exec.CommandContext(ctx, filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), strings.Fields("delete "+args)...)
	c.Env = append(os.Environ(), "KUBECONFIG="+bed.Kubeconfig())
	out, err := c.CombinedOutput()
	t.Logf("delete %s:\n%s", args, out)
	if c.ProcessState.ExitCode() != code {
		t.Fatalf("%v, want exit code %d", err, code)
	}
	rest := string(out)
	for _, text := range want {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("the output lacks %q, or has it out of order", text)
		}
	}
}

func TestDeleteCascade(t *testing.T) {
	ctx := begin(t)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "news", ""))
	before := bed.Visited(t, ctx, beside.News)

	kubectlDelete(t, ctx, "res/news-disk --yes", 1, "res/news-disk has dependents: res/news-web", "--cascade")
	kubectlDelete(t, ctx, "rg/news --cascade", 1, "res/news-web", "stops on "+before.Host, "nothing was deleted: use --yes")
	kubectlDelete(t, ctx, "rg/news --cascade --dry-run --yes", 0, "res/news-web", "res/news-disk", "rg/news", "Nothing was changed")
	if now := bed.Visited(t, ctx, beside.News); now.PID != before.PID {
		t.Fatalf("refused deletions and a dry run have restarted the application: %+v, then %+v", before, now)
	}

	kubectlDelete(t, ctx, "res/news-ip --cascade --yes", 0, "res/news-web: Deleted", "res/news-ip: Deleting", "res/news-ip: Deleted")
	run(t, ctx, before.Host, "mountpoint /srv/quorate/news")
	kubectlDelete(t, ctx, "rg/news --cascade --yes", 0, "res/news-disk: Deleted", "rg/news: Deleting", "rg/news: Deleted")
	if _, err := bed.Cluster.Group(ctx, "news"); !apierrors.IsNotFound(err) {
		t.Fatalf("reading the deleted group: %v", err)
	}
	bed.NothingOn(t, ctx, before.Host, beside.News)

	manifests, err := os.ReadFile(samples + "demo/21-news.yaml")
	must(t, err)
	for _, object := range beside.Objects(t, string(manifests)) {
		must(t, bed.Cluster.Create(ctx, object))
	}
	if now := bed.Visited(t, ctx, beside.News); now.Count <= before.Count+1 {
		t.Errorf("the data on the disk is lost: the counter went from %d to %d", before.Count+1, now.Count)
	}
}
