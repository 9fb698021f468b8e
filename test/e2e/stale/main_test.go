package stale

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const managerMetrics = "127.0.0.1:9346"

// The managers run on node-a and node-b. The API server runs on none of the hosts.
var bed = &e2etest.Suite{Options: lab.Options{Name: "stale", ManagerArgs: []string{"--metrics-bind-address", managerMetrics}}}

func TestMain(m *testing.M) {
	os.Exit(bed.Main(m, func(ctx context.Context) error { return bed.Home(ctx, e2etest.Demo...) }))
}

// watchHealthy waits for a healthy cluster and starts status --watch. The function returns what that has printed so far.
func watchHealthy(c *e2etest.Test) func() string {
	c.Helper()
	// After a power cut of all hosts, the groups return to Pending once, when the manager records what the hosts have decided.
	var printed func() string
	c.Await("a watch begins with a healthy cluster", func(ctx context.Context) (bool, string, error) {
		err := c.Cluster.Forgive(ctx, beside.Recovery, c.Hosts...)
		if out, code := plugin(c, "status"); code != 0 || err != nil {
			return false, out, err
		}
		printed = startWatch(c)
		return strings.Contains(printed(), "demo: Healthy"), printed(), nil
	})
	return printed
}

// startWatch runs status --watch until the test ends, and waits for its first report.
func startWatch(c *e2etest.Test) (printed func() string) {
	c.Helper()
	log, err := os.Create(filepath.Join(c.TempDir(), "watch"))
	c.Must(err)
	defer log.Close()
	watch := c.QuorateCommand("status", "--watch")
	watch.Stdout, watch.Stderr = log, log
	c.Must(watch.Start())
	printed = func() string {
		return c.ReadFile(log.Name())
	}
	c.Cleanup(func() {
		_ = watch.Process.Kill()
		_ = watch.Wait()
		c.Logf("status --watch:\n%s", printed())
	})
	awaitText(c, printed, "demo: ")
	return printed
}

func awaitText(c *e2etest.Test, printed func() string, want string) {
	c.Helper()
	c.Await("the watch prints "+want, func(context.Context) (bool, string, error) {
		return strings.Contains(printed(), want), "", nil
	})
}

func plugin(c *e2etest.Test, line string) (output string, exitCode int) {
	return c.TryQuorate(strings.Fields(line)...)
}

func status(c *e2etest.Test, kubeconfig string) overview.Overview {
	out, _ := plugin(c, "status -o json --kubeconfig "+kubeconfig)
	var shown struct{ Clusters [1]overview.Overview }
	if err := json.Unmarshal([]byte(out), &shown); err != nil {
		c.Errorf("%v: %s", err, out)
	}
	return shown.Clusters[0]
}

func contains(t *testing.T, text string, want ...string) {
	t.Helper()
	for _, w := range want {
		if !strings.Contains(text, w) {
			t.Errorf("%q is missing from:\n%s", w, text)
		}
	}
}

// clients returns kubeconfigs for clients whose clocks are right, an hour ahead and an hour behind.
func clients(c *e2etest.Test) []string {
	return []string{c.Kubeconfig(), skewed(c, -time.Hour), skewed(c, time.Hour)}
}

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d`)

// skewed returns a kubeconfig for a proxy that shifts every time in the API server's responses. Linux has no wall clock
// per process, and to the client this is the same as a wrong clock of its own.
func skewed(c *e2etest.Test, by time.Duration) string {
	config, err := clientcmd.BuildConfigFromFlags("", c.Kubeconfig())
	c.Must(err)
	target, err := url.Parse(config.Host)
	c.Must(err)
	transport, err := rest.TransportFor(config)
	c.Must(err)
	shift := func(layout, text string) string {
		at, err := time.Parse(layout, text)
		if err != nil {
			c.Error(err)
		}
		return at.Add(by).Format(layout)
	}
	server := httptest.NewServer(&httputil.ReverseProxy{
		Transport: transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Header.Del("Accept-Encoding")
		},
		ModifyResponse: func(r *http.Response) error {
			defer r.Body.Close()
			body, err := io.ReadAll(r.Body)
			body = timestamp.ReplaceAllFunc(body, func(at []byte) []byte { return []byte(shift("2006-01-02T15:04:05", string(at))) })
			r.Body = io.NopCloser(bytes.NewReader(body))
			r.Header.Set("Date", shift(http.TimeFormat, r.Header.Get("Date")))
			return err
		},
	})
	c.Cleanup(server.Close)
	file := filepath.Join(c.TempDir(), "kubeconfig")
	c.Must(os.WriteFile(file, fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: a,
  contexts: [{name: a, context: {cluster: a}}], clusters: [{name: a, cluster: {server: %q}}]}`, server.URL), 0o600))
	return file
}
