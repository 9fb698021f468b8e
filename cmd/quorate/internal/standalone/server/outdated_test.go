package server

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/position"
)

// fakeEtcd serves data at a position, and allows no write. With a History of 0, the data has no Cluster.
func fakeEtcd(t *testing.T, stored position.Position) etcdClient {
	t.Helper()
	var reply etcdReply
	reply.Header.Revision = strconv.FormatInt(stored.Revision, 10)
	if stored.History != 0 {
		const format = `{"kind": "Cluster", "metadata": {"name": "site", "creationTimestamp": %q}}`
		created := time.Unix(stored.History, 0).UTC().Format(time.RFC3339)
		reply.Kvs = append(reply.Kvs, struct{ Value []byte }{fmt.Appendf(nil, format, created)})
	}

	// The path of t.TempDir can be too long for a socket.
	listener, err := net.Listen("unix", fmt.Sprintf("@quorate-test-%d-%p", os.Getpid(), t))
	if err != nil {
		t.Fatal(err)
	}
	etcd := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v3/kv/range" {
			t.Errorf("etcd got a request for %s without an operator's decision", r.URL.Path)
		}
		json.NewEncoder(w).Encode(reply)
	})}
	go etcd.Serve(listener)
	t.Cleanup(func() { etcd.Close() })

	return etcdClient(listener.Addr().String())
}

func setOutdatedMarker(t *testing.T, path string) {
	previous := outdatedMarker
	outdatedMarker = path
	t.Cleanup(func() { outdatedMarker = previous })
}

func quietServer() *Server { return &Server{Node: "a", log: slog.New(slog.DiscardHandler)} }

func TestDataThatWentBackIsRefused(t *testing.T) {
	const history, revision = 1_800_000_000, 500
	seen := position.Position{History: history, Revision: revision}

	// The marker cannot be written, so a refusal returns at once. It opens no port and waits for no operator.
	setOutdatedMarker(t, filepath.Join(t.TempDir(), "missing", "outdated"))

	for name, tc := range map[string]struct {
		storedHistory, storedRevision int64
		wantRefusal                   bool
	}{
		"unchanged":                           {history, revision, false},
		"one revision ahead":                  {history, revision + 1, false},
		"one revision behind":                 {history, revision - 1, true},
		"an early snapshot":                   {history, 2, true},
		"a later history with fewer writes":   {history + 1, 2, false},
		"an earlier history":                  {history - 1, revision, true},
		"an earlier history with more writes": {history - 1, revision + 1, true},
		"no Cluster":                          {0, revision + 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			etcd := fakeEtcd(t, position.Position{History: tc.storedHistory, Revision: tc.storedRevision})

			err := quietServer().checkCurrent(t.Context(), etcd, seen)
			refused := err != nil && strings.Contains(err.Error(), "older than what the hosts have seen")
			if refused != tc.wantRefusal || err != nil && !refused {
				t.Errorf("got %v, want a refusal: %t", err, tc.wantRefusal)
			}
		})
	}
}

func TestCurrentDataEndsAnEarlierRefusal(t *testing.T) {
	setOutdatedMarker(t, filepath.Join(t.TempDir(), "outdated"))
	if err := os.WriteFile(outdatedMarker, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	current := position.Position{History: 1_800_000_000, Revision: 500}
	if err := quietServer().checkCurrent(t.Context(), fakeEtcd(t, current), current); err != nil || Outdated() {
		t.Errorf("error %v, still outdated: %t", err, Outdated())
	}
}

func TestUnreadableDataIsNotServed(t *testing.T) {
	setOutdatedMarker(t, filepath.Join(t.TempDir(), "outdated"))
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()

	absent := etcdClient(filepath.Join(t.TempDir(), "socket"))
	if err := quietServer().checkCurrent(ctx, absent, position.Position{}); err == nil {
		t.Error("the data may be served, although etcd has never answered")
	}
}

// A repeated init fills data that may have served for months.
func TestFillingDoesNotSkipTheComparison(t *testing.T) {
	want := position.Position{History: 1_800_000_000, Revision: 500}
	s := quietServer()
	s.Populate = func(context.Context) error { return nil }
	s.Seen = func(context.Context) (position.Position, error) { return want, nil }

	if got := <-s.readSeen(t.Context()); got != want {
		t.Errorf("the data is compared with %v, want %v", got, want)
	}
}
