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
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const managerMetrics = "127.0.0.1:9346"

var (
	bed  *beside.Bed
	must = beside.Must
)

// The managers run on node-a and node-b. The API server runs on none of the hosts.
func TestMain(m *testing.M) {
	o := lab.Options{Name: "stale", Hosts: 3, ManagerArgs: []string{"--metrics-bind-address", managerMetrics}}
	os.Exit(beside.Main(m, o, "../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

// begin waits for a healthy cluster and starts status --watch. The function returns what that has printed so far.
func begin(t *testing.T) (context.Context, func() string) {
	t.Helper()
	ctx := bed.Begin(t)
	must(t, bed.Home(ctx))
	// After a power cut of all hosts, the groups return to Pending once, when the manager records what the hosts have decided.
	var printed func() string
	must(t, observe.Wait(ctx, beside.Recovery, "a watch begins with a healthy cluster", func(ctx context.Context) (bool, string, error) {
		err := bed.Cluster.Forgive(ctx, beside.Recovery, bed.Hosts...)
		if out, code := plugin(t, "status"); code != 0 || err != nil {
			return false, out, err
		}
		printed = startWatch(t)
		return strings.Contains(printed(), "demo: Healthy"), printed(), nil
	}))
	return ctx, printed
}

// startWatch runs status --watch until the test ends, and waits for its first report.
func startWatch(t *testing.T) (printed func() string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "watch"))
	must(t, err)
	defer log.Close()
	watch := command(t, "status --watch")
	watch.Stdout, watch.Stderr = log, log
	must(t, watch.Start())
	printed = func() string {
		text, err := os.ReadFile(log.Name())
		must(t, err)
		return string(text)
	}
	t.Cleanup(func() {
		_ = watch.Wait() // the test's context has killed it
		t.Logf("status --watch:\n%s", printed())
	})
	await(t, printed, "demo: ")
	return printed
}

func await(t *testing.T, printed func() string, want string) {
	t.Helper()
	must(t, observe.Wait(t.Context(), beside.Recovery, "the watch prints "+want, func(context.Context) (bool, string, error) {
		return strings.Contains(printed(), want), "", nil
	}))
}

func command(t *testing.T, line string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), strings.Fields(line)...)
	c.Env = append(os.Environ(), "KUBECONFIG="+bed.Kubeconfig())
	return c
}

func plugin(t *testing.T, line string) (output string, exitCode int) {
	c := command(t, line)
	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		t.Errorf("%s: %v", line, err)
	}
	return string(out), c.ProcessState.ExitCode()
}

func status(t *testing.T, kubeconfig string) overview.Overview {
	out, _ := plugin(t, "status -o json --kubeconfig "+kubeconfig)
	var shown struct{ Clusters [1]overview.Overview }
	if err := json.Unmarshal([]byte(out), &shown); err != nil {
		t.Errorf("%v: %s", err, out)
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
func clients(t *testing.T) []string {
	return []string{bed.Kubeconfig(), skewed(t, -time.Hour), skewed(t, time.Hour)}
}

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d`)

// skewed returns a kubeconfig for a proxy that shifts every time in the API server's responses. Linux has no wall clock
// per process, and to the client this is the same as a wrong clock of its own.
func skewed(t *testing.T, by time.Duration) string {
	config, err := clientcmd.BuildConfigFromFlags("", bed.Kubeconfig())
	must(t, err)
	target, err := url.Parse(config.Host)
	must(t, err)
	transport, err := rest.TransportFor(config)
	must(t, err)
	shift := func(layout, text string) string {
		at, err := time.Parse(layout, text)
		if err != nil {
			t.Error(err)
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
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(file, fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: a,
  contexts: [{name: a, context: {cluster: a}}], clusters: [{name: a, cluster: {server: %q}}]}`, server.URL), 0o600))
	return file
}
