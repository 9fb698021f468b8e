package awareservice

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	sample = "../../../../config/samples/management-server/"
	host   = "node-b"
)

var must = beside.Must

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}

// startCluster boots two hosts without groups.
func startCluster(t *testing.T) *beside.Bed {
	t.Helper()
	need.Test(t, need.Cluster)
	manifests := t.TempDir()
	for _, file := range []string{"common/00-cluster.yaml", "common/10-nodes.yaml", "quorum-disk/quorum.yaml"} {
		must(t, os.WriteFile(filepath.Join(manifests, filepath.Base(file)), []byte(read(t, sample+file)), 0o600))
	}
	bed, err := beside.NewBed(t.Context(), lab.Options{Name: "aware-unit", Hosts: 2, Systemd: true}, manifests)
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
	return bed
}

func TestNamedServiceUsesItsSocket(t *testing.T) {
	bed, ctx, group := startCluster(t), t.Context(), read(t, "testdata/group.yaml")
	shell := func(script string) string {
		t.Helper()
		out, err := bed.Exec(ctx, host, "sh", "-ec", script)
		must(t, err)
		return strings.TrimSpace(out)
	}
	awaitReport := func(word string) {
		t.Helper()
		want := word + ` virtual {"cluster":"demo","namespace":"demo","group":"aware","resource":"unit","owner":"node-b"`
		must(t, observe.Wait(ctx, beside.Recovery, "the unit reports "+want, func(ctx context.Context) (bool, string, error) {
			r, err := bed.Cluster.Resource(ctx, "unit")
			if err != nil {
				return false, "", err
			}
			return strings.Contains(r.Status.Message, want), r.Status.Message, nil
		}))
	}
	shell(read(t, "testdata/install.sh"))
	for _, object := range beside.Objects(t, group) {
		must(t, bed.Cluster.Create(ctx, object))
	}
	awaitReport("first")

	// The next agent's socket is visible in the unit's mount namespace.
	const mainPID = "systemctl show --value --property=MainPID aware"
	before := shell(mainPID)
	shell("systemctl restart quorate-agent; echo second >/var/lib/aware/word")
	awaitReport("second")
	if after := shell(mainPID); after != before {
		t.Errorf("the unit's main process was %s, and is %s", before, after)
	}

	beside.Delete(t, ctx, bed.Cluster, group)
	if got, want := shell("cat /var/lib/aware/log; ls /run/quorate-apps"), "prepared as virtual\nstopped as virtual"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
