package samples

import (
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// kubectlDelete runs `kubectl quorate delete` as an operator without a terminal, and checks its exit code and output.
func kubectlDelete(c *e2etest.Test, args string, code int, want ...string) {
	c.Helper()
	rest, got := c.TryQuorate(strings.Fields("delete " + args)...)
	c.Logf("delete %s:\n%s", args, rest)
	if got != code {
		c.Fatalf("exit code %d, want %d", got, code)
	}
	for _, text := range want {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			c.Fatalf("the output lacks %q, or has it out of order", text)
		}
	}
}

func TestDeleteCascade(t *testing.T) {
	c := bed.Begin(t)
	c.AwaitOnline("news", "")
	before := c.Visited(beside.News)

	kubectlDelete(c, "res/news-disk --yes", 1, "res/news-disk has dependents: res/news-web", "--cascade")
	kubectlDelete(c, "rg/news --cascade", 1, "res/news-web", "stops on "+before.Host, "nothing was deleted: use --yes")
	kubectlDelete(c, "rg/news --cascade --dry-run --yes", 0, "res/news-web", "res/news-disk", "rg/news", "Nothing was changed")
	if now := c.Visited(beside.News); now.PID != before.PID {
		t.Fatalf("refused deletions and a dry run have restarted the application: %+v, then %+v", before, now)
	}

	kubectlDelete(c, "res/news-ip --cascade --yes", 0, "res/news-web: Deleted", "res/news-ip: Deleting", "res/news-ip: Deleted")
	c.Host(before.Host).Run("mountpoint /srv/quorate/news")
	kubectlDelete(c, "rg/news --cascade --yes", 0, "res/news-disk: Deleted", "rg/news: Deleting", "rg/news: Deleted")
	if _, err := c.Cluster.Group(c.Ctx, "news"); !apierrors.IsNotFound(err) {
		t.Fatalf("reading the deleted group: %v", err)
	}
	c.NothingOn(t, c.Ctx, before.Host, beside.News)
	c.Apply(c.ReadFile(samples + "demo/21-news.yaml"))
	if now := c.Visited(beside.News); now.Count <= before.Count+1 {
		t.Errorf("the data on the disk is lost: the counter went from %d to %d", before.Count+1, now.Count)
	}
}
