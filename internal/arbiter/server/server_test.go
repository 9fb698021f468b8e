package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/arbiter/arbitertest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestInvalidFileIsAbsent(t *testing.T) {
	for name, content := range map[string]func(old, current []byte) []byte{
		"restored":  func(old, _ []byte) []byte { return old },
		"empty":     func(_, _ []byte) []byte { return nil },
		"zeroed":    func(_, current []byte) []byte { return make([]byte, len(current)) },
		"truncated": func(_, current []byte) []byte { return current[:len(current)-1] },
		"changed":   func(_, current []byte) []byte { return bytes.Replace(current, []byte("new"), []byte("now"), 1) },
	} {
		t.Run(name, func(t *testing.T) {
			a, ctx := arbitertest.Start(t, nil), t.Context()
			c, path := arbitertest.Client(t, a.Endpoint), filepath.Join(a.Objects, "vote")
			must(t, c.Put(ctx, "vote", "", []byte("old")))
			old, err := os.ReadFile(path)
			must(t, err)
			first, err := c.Get(ctx, "vote")
			must(t, err)
			must(t, c.Put(ctx, "vote", first.ETag, []byte("new")))
			current, err := os.ReadFile(path)
			must(t, err)

			must(t, os.WriteFile(path, content(old, current), 0o600))
			if o, err := c.Get(ctx, "vote"); !errors.Is(err, arbiter.ErrNotFound) {
				t.Errorf("read %q, %v", o.Data, err)
			}
			if err := c.Put(ctx, "vote", first.ETag, nil); !errors.Is(err, arbiter.ErrChanged) {
				t.Errorf("a write with the old ETag: %v", err)
			}
			must(t, c.Put(ctx, "vote", "", []byte("again")))
		})
	}
}

func TestRefusedWritesLeaveNothing(t *testing.T) {
	a := arbitertest.Start(t, nil)
	westKey, err := a.Dir.Add("west", false)
	must(t, err)
	must(t, os.Mkdir(a.Objects, 0o700))
	must(t, os.WriteFile(filepath.Join(a.Objects, ".upload-1"), []byte("interrupted"), 0o600))
	for _, tc := range []struct {
		path, key, condition string
		size, want           int
	}{
		{"east/v1/a", "", "*", 1, 401},
		{"east/v1/a", westKey, "*", 1, 401},
		{"north/v1/a", a.Key, "*", 1, 401},
		{"west%2F..%2Feast/v1/a", a.Key, "*", 1, 401},
		{"east/v1/..%2Fkey.json", a.Key, "*", 1, 400},
		{"east/v1/" + strings.Repeat("a", arbiter.MaxNameLength+1), a.Key, "*", 1, 400},
		{"east/v1/a", a.Key, "", 1, 428},
		{"east/v1/a", a.Key, "*", arbiter.MaxObjectSize + 1, 413},
		{"east/v1/", a.Key, "*", 1, 405},
	} {
		r, err := http.NewRequest(http.MethodPut, a.Server.URL+"/"+tc.path, bytes.NewReader(make([]byte, tc.size)))
		must(t, err)
		r.Header = http.Header{"Authorization": {"Bearer " + tc.key}, "If-None-Match": {tc.condition}}
		response, err := a.Server.Client().Do(r)
		must(t, err)
		response.Body.Close()
		if response.StatusCode != tc.want {
			t.Errorf("%+v: status %d", tc, response.StatusCode)
		}
	}
	if files, err := os.ReadDir(a.Objects); err != nil || len(files) > 0 {
		t.Errorf("files: %v, %v", files, err)
	}
}

func TestFullQuotaAllowsRenewals(t *testing.T) {
	c, ctx := arbitertest.Client(t, arbitertest.Start(t, nil).Endpoint), t.Context()
	for i := range arbiter.MaxObjects {
		must(t, c.Put(ctx, fmt.Sprint(i), "", nil))
	}
	if err := c.Put(ctx, "more", "", nil); err == nil || !strings.Contains(err.Error(), "status 507") {
		t.Errorf("one object too many: %v", err)
	}
	o, err := c.Get(ctx, "0")
	must(t, err)
	must(t, c.Put(ctx, "0", o.ETag, []byte("renewed")))
}
