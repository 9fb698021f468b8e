package services

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const sample = "../../../../config/samples/management-server/"

var must = beside.Must

type cluster struct{ *beside.Bed }

// startCluster boots two hosts with the sample's Cluster, its Nodes and the QuorumConfig of a variant, but without groups.
func startCluster(t *testing.T, name, variant string) cluster {
	t.Helper()
	need.Test(t, need.Cluster)
	manifests := t.TempDir()
	for _, file := range []string{"common/00-cluster.yaml", "common/10-nodes.yaml", variant + "/quorum.yaml"} {
		must(t, os.WriteFile(filepath.Join(manifests, filepath.Base(file)), []byte(read(t, sample+file)), 0o600))
	}
	bed, err := beside.NewBed(t.Context(), lab.Options{Name: name, Hosts: 2, Systemd: true}, manifests)
	if bed != nil {
		t.Cleanup(func() {
			if t.Failed() {
				bed.Dump(t)
			}
			beside.KeepLogs(bed.Lab)
			must(t, bed.Down(context.Background()))
		})
	}
	must(t, err)
	return cluster{bed}
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}

func (c cluster) create(t *testing.T, manifests string) {
	t.Helper()
	for _, object := range beside.Objects(t, manifests) {
		must(t, c.Cluster.Create(t.Context(), object))
	}
}

// copyTo copies the files of a directory to a directory on a host.
func (c cluster) copyTo(t *testing.T, host, from, to string) {
	t.Helper()
	entries, err := os.ReadDir(from)
	must(t, err)
	for _, entry := range entries {
		in := strings.NewReader(read(t, filepath.Join(from, entry.Name())))
		must(t, c.ExecStreams(t.Context(), lab.Streams{In: in}, host, "sh", "-ec", `mkdir -p "$0"; cat >"$0/$1"`, to, entry.Name()))
	}
}

// run runs a script on a host and returns its output.
func (c cluster) run(t *testing.T, host, script string) string {
	t.Helper()
	out, err := c.Exec(t.Context(), host, "sh", "-ec", script)
	if err != nil {
		t.Fatalf("on %s: %s: %v: %s", host, script, err, out)
	}
	return strings.TrimSpace(out)
}

// await waits until a script succeeds on a host.
func (c cluster) await(t *testing.T, host, script string) {
	t.Helper()
	must(t, observe.Wait(t.Context(), beside.Recovery, script, func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, host, "sh", "-ec", script)
		return err == nil, fmt.Sprint(out, err), nil
	}))
}

func (c cluster) awaitResource(t *testing.T, name, what string, ok func(*v1alpha1.ResourceStatus) bool) {
	t.Helper()
	must(t, observe.Wait(t.Context(), beside.Recovery, name+" "+what, func(ctx context.Context) (bool, string, error) {
		r, err := c.Cluster.Resource(ctx, name)
		if err != nil {
			return false, "", err
		}
		return ok(&r.Status), fmt.Sprintf("%+v", r.Status), nil
	}))
}

// awaitNothingLeft waits until a host has no file, unit or process that useNetworkName created.
func (c cluster) awaitNothingLeft(t *testing.T, host string) {
	t.Helper()
	c.await(t, host, `left=$(find /run/systemd/system -name 'quorate-name-*' -o -name zz-quorate.conf
systemctl list-units --all --no-legend 'quorate-name-*'; pgrep -af '/[s]et-name|/[r]un-named' || true)
echo "$left"; test -z "$left"`)
}

func (c cluster) checkHostName(t *testing.T, host string) {
	t.Helper()
	if got := c.run(t, host, `uname -n; grep -cw -e manager -e named /etc/hosts || true`); got != host+"\n0" {
		t.Errorf("the name of %s and the number of network names in its /etc/hosts are %q", host, got)
	}
}
