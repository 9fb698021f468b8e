package appsocket

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func open(t *testing.T) *Endpoint {
	t.Helper()
	return openWith(t, Status{Group: "shop", Epoch: 3, Quorate: true})
}

func openWith(t *testing.T, status Status) *Endpoint {
	t.Helper()
	t.Parallel()
	e := Open(t.Context(), Options{
		Path: filepath.Join(t.TempDir(), "r", "s"), Status: func() Status { return status }, Owns: func(int) bool { return true },
	})
	t.Cleanup(e.Close)
	return e
}

func request(e *Endpoint, method, path, body string) (int, string) {
	client := http.Client{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", e.opts.Path)
	}}}
	req, _ := http.NewRequest(method, "http://quorate"+path, strings.NewReader(body))
	resp, err := client.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text)
}

func want(t *testing.T, e *Endpoint, method, path, body string, code int, text string) {
	t.Helper()
	if gotCode, got := request(e, method, path, body); gotCode != code || !strings.Contains(got, text) {
		t.Errorf("%s %s %.40q: got %d %q, want %d %q", method, path, body, gotCode, got, code, text)
	}
}

func TestHealth(t *testing.T) {
	e := open(t)
	want(t, e, "POST", "/v1/health", "status=degraded&message=slow%0A%1B[2J", 204, "")
	for _, bad := range []string{"", "status=fine", `{"status":"failed"}`, "status=healthy&status=failed"} {
		want(t, e, "POST", "/v1/health", bad, 400, "status=healthy")
	}
	want(t, e, "POST", "/v1/health", "status=failed&message="+strings.Repeat("x", maxRequest), 413, "at most")
	if warning, err := e.Health(time.Hour); err != nil || warning != `the application reports degraded: slow; \u001b[2J` {
		t.Errorf("got %q, %v", warning, err)
	}
	if _, err := e.Health(time.Nanosecond); err == nil {
		t.Error("silence is no failure")
	}
	want(t, e, "POST", "/v1/health", "status=failed", 204, "")
	if _, err := e.Health(0); err == nil {
		t.Error("a reported failure is no failure")
	}
	want(t, e, "POST", "/v1/health", "status=healthy&message=100% well", 204, "")
	if warning, err := e.Health(0); warning != "" || err != nil {
		t.Errorf("got %q, %v", warning, err)
	}
}

// silentFor backdates the last report.
func silentFor(e *Endpoint, d time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.heard = time.Now().Add(-d)
}

// A failure that a blackout has caused must not restart the application before it has run again.
func TestFailureWithoutLeaseCanBeWithdrawn(t *testing.T) {
	e := openWith(t, Status{Quorate: false})
	want(t, e, "POST", "/v1/health", "status=failed", 204, "")
	silentFor(e, time.Hour)
	e.RestartTimeout() // the lease is back
	if warning, err := e.Health(time.Minute); err != nil || warning != "the application reports failed" {
		t.Errorf("got %q, %v", warning, err)
	}
	silentFor(e, 2*recoveryTime)
	if _, err := e.Health(0); err == nil {
		t.Error("a failure that was not withdrawn is ignored")
	}
}

func TestSilenceWhilePreparing(t *testing.T) {
	e := open(t)
	e.Announce(ReasonMove, time.Hour)
	silentFor(e, time.Hour)
	if _, err := e.Health(time.Minute); err != nil {
		t.Errorf("during the preparation: %v", err)
	}
	e.Retract()
	if _, err := e.Health(time.Minute); err != nil {
		t.Errorf("after the notice was withdrawn: %v", err)
	}
	silentFor(e, time.Hour)
	e.Retract()
	if _, err := e.Health(time.Minute); err == nil {
		t.Error("without a notice, silence is no failure")
	}
}

func TestBrokenListenerIsReplaced(t *testing.T) {
	e := open(t)
	e.mu.Lock()
	_ = e.listener.Close() // Accept fails, and the file stays
	e.mu.Unlock()
	for deadline := time.Now().Add(time.Minute); ; <-e.Alerts() {
		code, text := request(e, "GET", "/v1/status", "")
		if code == 200 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(text)
		}
	}
}

func TestNotice(t *testing.T) {
	e := open(t)
	want(t, e, "POST", "/v1/prepared", "", 409, "no stop is planned") // it must not count for a later notice
	heard := make(chan struct{})
	go func() {
		defer close(heard)
		want(t, e, "GET", "/v1/notice", "", 200, `"reason":"Move"`)
	}()
	e.Announce(ReasonMove, time.Hour)
	<-heard
	if !e.Preparing() {
		t.Error("the stop does not wait")
	}
	want(t, e, "POST", "/v1/prepared", "", 204, "")
	e.Announce(ReasonMove, time.Hour) // a repeated notice does not wait again
	e.AwaitPrepared(t.Context())
	want(t, e, "GET", "/v1/status", "", 200, `"notice":{"reason":"Move","secondsLeft":0}`)
	e.Retract()
	want(t, e, "GET", "/v1/status", "", 200, `"epoch":3,"state":"","quorate":true}`)
}

// A request can itself lead to the close: the resource stops as soon as the application says that it is prepared.
func TestRequestInProgressIsAnsweredAfterClose(t *testing.T) {
	endpoint := make(chan *Endpoint, 1)
	e := Open(t.Context(), Options{
		Path: filepath.Join(t.TempDir(), "r", "s"), Owns: func(int) bool { return true },
		Status: func() Status {
			(<-endpoint).Close()
			time.Sleep(20 * time.Millisecond) // lets the server begin its shutdown
			return Status{Group: "shop"}
		},
	})
	endpoint <- e
	want(t, e, "GET", "/v1/status", "", 200, "shop")
}

func TestConnectionsAreLimited(t *testing.T) {
	e := open(t)
	var conn net.Conn
	for range maxConnections + 1 {
		var err error
		if conn, err = net.Dial("unix", e.opts.Path); err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	if reply, _ := io.ReadAll(conn); !strings.HasPrefix(string(reply), "HTTP/1.1 429") {
		t.Errorf("one connection too many got %q", reply)
	}
}

// An application that cannot report for lack of a socket has not failed.
func TestSocketIsRestored(t *testing.T) {
	e := open(t)
	dir := filepath.Dir(e.opts.Path)
	e.mu.Lock()
	Remove(e.opts.Path)
	err := os.WriteFile(dir, nil, 0o600)
	e.mu.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	e.ensureSocket(t.Context())
	if warning, err := e.Health(time.Nanosecond); err != nil || !strings.Contains(warning, "cannot be created") {
		t.Errorf("got %q, %v", warning, err)
	}
	Remove(e.opts.Path)
	for code := 0; code != 200; code, _ = request(e, "GET", "/v1/status", "") {
		<-e.Alerts()
	}
}

func FuzzParseReport(f *testing.F) {
	f.Add([]byte("status=failed&message=%1b%ff"))
	f.Fuzz(func(t *testing.T, body []byte) {
		if r, err := parseReport(body); err == nil && (printable.Line(r.message) != r.message || len([]rune(r.message)) > maxMessage) {
			t.Errorf("the message %q is not safe to show", r.message)
		}
	})
}

func TestFrozenStatus(t *testing.T) { frozen.JSON[Status](t, "socket/application-status.json") }
