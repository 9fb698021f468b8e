package restore

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/protocol"
)

// The lab's etcd, as its own host sees it.
const (
	etcdClientURL = "http://127.0.0.1:2379"
	etcdPeerURL   = "http://127.0.0.1:2380"
	etcdData      = "/run/etcd"
)

// saveSnapshot does what etcdctl snapshot save does, through etcd's JSON gateway, and returns the file.
func saveSnapshot(t *testing.T, ctx context.Context) string {
	t.Helper()
	etcd := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return bed.Dial(ctx, protocol.API, network, address)
		},
	}}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, etcdClientURL+"/v3/maintenance/snapshot", strings.NewReader("{}"))
	must(t, err)
	response, err := etcd.Do(request)
	must(t, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("saving a snapshot: %s", response.Status)
	}
	var snapshot []byte // etcdutl verifies the checksum at its end
	for chunks := json.NewDecoder(response.Body); chunks.More(); {
		var chunk struct {
			Result struct {
				Blob []byte `json:"blob"`
			} `json:"result"`
		}
		must(t, chunks.Decode(&chunk))
		snapshot = append(snapshot, chunk.Result.Blob...)
	}
	file := filepath.Join(t.TempDir(), "snapshot.db")
	must(t, os.WriteFile(file, snapshot, 0o600))
	return file
}

// restoreSnapshot replaces the data of the stopped etcd. As etcd's manual advises for Kubernetes, it raises the revision and marks
// the history as compacted, so that every watcher lists again.
func restoreSnapshot(t *testing.T, ctx context.Context, file string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "etcd")
	out, err := exec.CommandContext(ctx, filepath.Join(os.Getenv("QUORATE_BIN"), "controlplane", "etcdutl"), "snapshot", "restore", file,
		"--data-dir", dir, "--initial-cluster", "default="+etcdPeerURL, "--initial-advertise-peer-urls", etcdPeerURL,
		"--bump-revision", "1000000000", "--mark-compacted").CombinedOutput()
	if err != nil {
		t.Fatalf("etcdutl (built by hack/controlplane.sh etcdutl): %v\n%s", err, out)
	}
	archive, err := exec.CommandContext(ctx, "tar", "-C", dir, "-c", "member").Output()
	must(t, err)
	_, err = bed.Exec(ctx, protocol.API, "rm", "-r", etcdData+"/member")
	must(t, err)
	must(t, bed.ExecStreams(ctx, lab.Streams{In: bytes.NewReader(archive), Err: t.Output()}, protocol.API, "tar", "-C", etcdData, "-x"))
}
