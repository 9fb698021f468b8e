package kubernetes

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/lab"
)

var bed = &e2etest.Suite{
	Options: lab.Options{Name: "k8s", Install: form.Helm}, Sites: e2etest.Demo,
	Timeout: 24 * time.Minute, Patience: 2 * time.Minute,
}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// undisturbed returns a function that checks that no request has failed, and no server has restarted, since now.
func undisturbed(c *e2etest.Test) func() {
	shop, news := c.Visited(beside.Shop), c.Visited(beside.News)
	var probes []*lab.Probe
	for _, site := range e2etest.Demo {
		p, err := c.Probe(c.Ctx, lab.ProbeOptions{URL: site.URL, Interval: 50 * time.Millisecond})
		c.Must(err)
		probes = append(probes, p)
	}
	return func() {
		for _, p := range probes {
			beside.Quiet(c.T, p)
		}
		c.WantSameProcess(shop, c.Visited(beside.Shop))
		c.WantSameProcess(news, c.Visited(beside.News))
	}
}

// awaitKubectl waits until the administrator's kubectl prints something.
func awaitKubectl(c *e2etest.Test, pattern string, args ...string) (out string) {
	c.Helper()
	c.Await(pattern, func(context.Context) (bool, string, error) {
		time.Sleep(500 * time.Millisecond)
		out, _ = c.TryKubectl(append(args, "--kubeconfig", c.AdminKubeconfig())...)
		return regexp.MustCompile(pattern).MatchString(out), out, nil
	})
	return out
}

// create applies a manifest as the administrator, for the length of the test.
func create(c *e2etest.Test, manifest string) {
	file := filepath.Join(c.TempDir(), "manifest.yaml")
	c.Must(os.WriteFile(file, []byte(manifest), 0o600))
	c.AdminKubectl("apply", "-f", file)
	c.Defer(func(c *e2etest.Test) { c.AdminKubectl("delete", "-f", file) })
}

func quorate(c *e2etest.Test, args ...string) {
	c.Helper()
	if out, code := c.TryQuorate(args...); code != 0 {
		c.Fatalf("%v: exit code %d: %s", args, code, out)
	}
}
