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

	"github.com/quorate/quorate/test/internal/e2etest"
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
func saveSnapshot(c *e2etest.Test) string {
	c.Helper()
	etcd := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return c.Dial(ctx, protocol.API, network, address)
		},
	}}
	request, err := http.NewRequestWithContext(c.Ctx, http.MethodPost, etcdClientURL+"/v3/maintenance/snapshot", strings.NewReader("{}"))
	c.Must(err)
	response, err := etcd.Do(request)
	c.Must(err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		c.Fatalf("saving a snapshot: %s", response.Status)
	}
	var snapshot []byte // etcdutl verifies the checksum at its end
	for chunks := json.NewDecoder(response.Body); chunks.More(); {
		var chunk struct {
			Result struct {
				Blob []byte `json:"blob"`
			} `json:"result"`
		}
		c.Must(chunks.Decode(&chunk))
		snapshot = append(snapshot, chunk.Result.Blob...)
	}
	file := filepath.Join(c.TempDir(), "snapshot.db")
	c.Must(os.WriteFile(file, snapshot, 0o600))
	return file
}

// restoreSnapshot replaces the data of the stopped etcd. As etcd's manual advises for Kubernetes, it raises the revision and marks
// the history as compacted, so that every watcher lists again.
func restoreSnapshot(c *e2etest.Test, file string) {
	c.Helper()
	dir := filepath.Join(c.TempDir(), "etcd")
	out, err := exec.CommandContext(c.Ctx, filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "etcdutl"), "snapshot", "restore", file,
		"--data-dir", dir, "--initial-cluster", "default="+etcdPeerURL, "--initial-advertise-peer-urls", etcdPeerURL,
		"--bump-revision", "1000000000", "--mark-compacted").CombinedOutput()
	if err != nil {
		c.Fatalf("etcdutl (built by hack/controlplane.sh etcdutl): %v\n%s", err, out)
	}
	archive, err := exec.CommandContext(c.Ctx, "tar", "-C", dir, "-c", "member").Output()
	c.Must(err)
	c.Host(protocol.API).Exec("rm", "-r", etcdData+"/member")
	c.Must(c.ExecStreams(c.Ctx, lab.Streams{In: bytes.NewReader(archive), Err: c.Output()}, protocol.API, "tar", "-C", etcdData, "-x"))
}
