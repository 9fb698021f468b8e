// Package arbitertest runs an arbiter on loopback for tests.
package arbitertest

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/arbiter/server"
)

// Arbiter is a server with the cluster east.
type Arbiter struct {
	arbiter.Endpoint
	Server *httptest.Server
	Dir    server.Directory
	// Objects is the directory of the cluster's objects.
	Objects string
}

// Fault serves a request in place of the real handler, which it may call.
type Fault func(w http.ResponseWriter, r *http.Request, next http.Handler)

// Start runs an arbiter until the test ends. fault may be nil.
func Start(t *testing.T, fault Fault) *Arbiter {
	t.Helper()
	dir := server.Directory(t.TempDir())
	key, err := dir.Add("east", false)
	if err != nil {
		t.Fatal(err)
	}
	handler := server.NewHandler(dir, slog.New(slog.DiscardHandler))
	s := httptest.NewUnstartedServer(handler)
	if fault != nil {
		s.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fault(w, r, handler) })
	}
	s.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo)
	s.StartTLS()
	t.Cleanup(s.Close)
	return &Arbiter{
		Endpoint: arbiter.Endpoint{URL: s.URL + "/east", Fingerprint: arbiter.Fingerprint(s.Certificate()), Key: key},
		Server:   s, Dir: dir, Objects: filepath.Join(string(dir), "clusters", "east", "objects"),
	}
}

// Client returns a client that lasts until the test ends.
func Client(t *testing.T, e arbiter.Endpoint) *arbiter.Client {
	t.Helper()
	c, err := arbiter.NewClient(e)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// EveryWriterWins is the Fault of a server that reports success for every write.
func EveryWriterWins(w http.ResponseWriter, r *http.Request, next http.Handler) {
	if r.Method == http.MethodPut {
		w = httptest.NewRecorder()
	}
	next.ServeHTTP(w, r)
}
