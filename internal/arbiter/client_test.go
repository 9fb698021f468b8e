package arbiter_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/arbiter/arbitertest"
)

func TestConformanceFindsFaults(t *testing.T) {
	matchesMissing := func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		read, found := r.Clone(r.Context()), httptest.NewRecorder()
		read.Method = http.MethodGet
		if next.ServeHTTP(found, read); found.Code == http.StatusNotFound {
			r.Header.Del("If-Match")
			r.Header.Set("If-None-Match", "*")
		}
		next.ServeHTTP(w, r)
	}
	small := func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		http.MaxBytesHandler(next, 1<<20).ServeHTTP(w, r)
	}
	for name, tc := range map[string]struct {
		fault arbitertest.Fault
		fails []string
	}{
		"correct":                      {},
		"every writer wins":            {arbitertest.EveryWriterWins, []string{"only once", "outdated", "deleted", "wrong key", "racing"}},
		"If-Match on a missing object": {matchesMissing, []string{"deleted"}},
		"small objects only":           {small, []string{"largest"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := arbitertest.Client(t, arbitertest.Start(t, tc.fault).Endpoint)
			for requirement, err := range c.Conformance(t.Context(), 10) {
				wantFailure := false
				for _, text := range tc.fails {
					wantFailure = wantFailure || strings.Contains(requirement, text)
				}
				if (err != nil) != wantFailure {
					t.Errorf("%s: %v", requirement, err)
				}
			}
			if left, err := c.List(t.Context()); err != nil || len(left) > 0 {
				t.Errorf("objects left behind: %v, %v", left, err)
			}
		})
	}
}

func TestUnverifiedServerGetsNoKey(t *testing.T) {
	e := arbitertest.Start(t, func(http.ResponseWriter, *http.Request, http.Handler) { t.Error("the request was sent") }).Endpoint
	e.Fingerprint = "sha256:" + strings.Repeat("0", 64)
	if _, err := arbitertest.Client(t, e).List(t.Context()); !errors.Is(err, arbiter.ErrFingerprint) {
		t.Errorf("with another fingerprint: %v", err)
	}
	e.Fingerprint = ""
	if _, err := arbitertest.Client(t, e).List(t.Context()); err == nil {
		t.Error("a self-signed certificate was accepted without a fingerprint")
	}
}

func TestAnswersOfOtherServers(t *testing.T) {
	for want, answer := range map[string]http.HandlerFunc{
		"no strong ETag": func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("<html>")) },
		"larger than":    func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, arbiter.MaxObjectSize+1)) },
		"status 302":     func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) },
		"503: a; b":      func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "a\nb", http.StatusServiceUnavailable) },
	} {
		a := arbitertest.Start(t, func(w http.ResponseWriter, r *http.Request, _ http.Handler) { answer(w, r) })
		if err := arbitertest.Client(t, a.Endpoint).Probe(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
