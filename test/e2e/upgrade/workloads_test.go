package upgrade

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/fileserver"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// workload is a group with data that the older release created.
type workload struct {
	group string
	// servers are patterns for pgrep that match the group's processes.
	servers []string
	// check requires all data that was acknowledged so far, and writes more.
	check func()
}

var workloads []workload

// startWorkloads starts the resource types of functional level 2, if the older release has them.
func startWorkloads(t *testing.T, ctx context.Context) []workload {
	t.Helper()
	cluster := &v1alpha1.Cluster{}
	must(t, observe.Wait(ctx, beside.Recovery, "the cluster has a functional level", func(ctx context.Context) (bool, string, error) {
		err := bed.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, cluster)
		return cluster.Status.FunctionalLevel > 0, "none", err
	}))
	if cluster.Status.FunctionalLevel < version.Level2 {
		return nil
	}
	const allow = `[{"op": "add", "path": "/spec/allowedResourceTypes/0/checkpointRoots", "value": ["/var/lib/settings"]}]`
	must(t, bed.Cluster.Patch(ctx, cluster, client.RawPatch(types.JSONPatchType, []byte(allow))))
	return []workload{startDatabase(t, ctx), startShares(t, ctx), startCheckpoint(t, ctx)}
}

// checkWorkloads checks the data. It returns a text that changes when a group moves or a server restarts.
func checkWorkloads(t *testing.T, ctx context.Context) string {
	t.Helper()
	var text strings.Builder
	for _, w := range workloads {
		must(t, bed.Cluster.WaitOnline(ctx, pg.Recovery, w.group, ""))
		w.check()
		a := assignment(t, ctx, w.group)
		fmt.Fprintf(&text, "%s on %s at epoch %d by processes", w.group, a.Node, a.Epoch)
		for _, server := range w.servers {
			pid, err := bed.Exec(ctx, a.Node, "pgrep", "--oldest", "--full", server)
			must(t, err)
			text.WriteString(" " + strings.TrimSpace(pid))
		}
		text.WriteString("; ")
	}
	return text.String()
}

func moveWorkloads(t *testing.T, ctx context.Context, host string) {
	t.Helper()
	for _, w := range workloads {
		if assignment(t, ctx, w.group).Node != host {
			must(t, bed.Cluster.Move(ctx, pg.Recovery, w.group, host))
		}
	}
	checkWorkloads(t, ctx)
}

func assignment(t *testing.T, ctx context.Context, group string) *v1alpha1.Assignment {
	t.Helper()
	g, err := bed.Cluster.Group(ctx, group)
	must(t, err)
	return g.Status.Assignment
}

// startDatabase starts the release's own sample, and a client that writes until the test ends.
func startDatabase(t *testing.T, ctx context.Context) workload {
	t.Helper()
	db := &pg.Database{Lab: bed.Lab, Cluster: bed.Cluster, Samples: filepath.Dir(older.samples)}
	must(t, db.Apply(ctx))
	primary, _, err := db.Settle(ctx)
	must(t, err)
	_, err = db.SQL(ctx, primary, pg.Schema)
	must(t, err)
	clients := pg.StartClients(bed.Lab, pg.Client{Address: pg.VirtualIP, Timeout: time.Second})
	t.Cleanup(clients.Stop)
	return workload{group: pg.Group, servers: []string{"bin/postgres"}, check: func() {
		_, _, err := db.Settle(ctx)
		must(t, err)
		_, err = clients.WaitWrites(ctx, pg.Recovery, "", pg.VirtualIP)
		must(t, err)
		report, err := clients.Check(ctx, pg.VirtualIP)
		must(t, err)
		must(t, report.Err())
	}}
}

// startShares starts an SMB and an NFS share. Each check reads the first and the last file of both.
func startShares(t *testing.T, ctx context.Context) workload {
	t.Helper()
	servers := fileserver.Lab{Lab: bed.Lab, Cluster: bed.Cluster}
	files := fileserver.Group{Name: "files", Address: "10.77.2.141", Disk: 3}
	must(t, servers.CreateSecret(ctx, "users", map[string]string{"writer": "secret"}))
	must(t, servers.Start(ctx, files, lab.Options{}.WithDefaults().DiskSize, "smb", "nfs"))
	export := files.Share("nfs", v1alpha1.ShareNFS)
	export.Spec.FileShare.NFS = &v1alpha1.NFSOptions{LeaseSeconds: new(int32(10))}
	must(t, servers.Add(ctx, files.SMBShare("smb", "users"), export))
	type share interface {
		Put(context.Context, string, []byte) error
		Get(context.Context, string) ([]byte, error)
	}
	shares := []share{
		fileserver.SMB{Lab: bed.Lab, Address: files.Address, Share: "smb", User: "writer", Password: "secret"},
		fileserver.NFS{Lab: bed.Lab, Address: files.Address, Share: "nfs"},
	}
	written := 0
	write := func() {
		written++
		name := strconv.Itoa(written)
		for _, s := range shares {
			// After a failover, an NFS server refuses new files until its grace period ends.
			must(t, observe.Wait(ctx, fileserver.Timeout, "the share accepts a file", func(ctx context.Context) (bool, string, error) {
				err := s.Put(ctx, name, []byte(name))
				return err == nil, "", err
			}))
		}
	}
	write()
	return workload{group: files.Name, servers: []string{"smbd", "ganesha.nfsd"}, check: func() {
		last := strconv.Itoa(written)
		write()
		for _, s := range shares {
			for _, name := range []string{"1", last} {
				if got, err := s.Get(ctx, name); err != nil || string(got) != name {
					t.Fatalf("%T: file %s has %q, %v", s, name, got, err)
				}
			}
		}
	}}
}

const checkpointManifests = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: settings, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: settings, namespace: demo}
spec:
  groupName: settings
  type: GenericApplication
  checkpoints: [{path: /var/lib/settings/app}]
  genericApplication: {command: [/bin/sleep, "7200"]}
`

// startCheckpoint starts an application whose setting reaches the next owner only through its checkpoint.
func startCheckpoint(t *testing.T, ctx context.Context) workload {
	t.Helper()
	shell := func(host, script string) string {
		out, err := bed.Exec(ctx, host, "sh", "-ec", "mkdir -p /var/lib/settings/app; cd /var/lib/settings/app; "+script)
		must(t, err)
		return strings.TrimSpace(out)
	}
	revision := 0
	setting := func() string { return fmt.Sprintf("revision-%03d", revision) }
	shell("node-a", "echo "+setting()+" >setting")
	for _, object := range beside.Objects(t, checkpointManifests) {
		must(t, bed.Cluster.Create(ctx, object))
	}
	return workload{group: "settings", servers: []string{"sleep 7200"}, check: func() {
		owner := assignment(t, ctx, "settings").Node
		if got := shell(owner, "cat setting"); got != setting() {
			t.Fatalf("%s has the setting %q, want %q", owner, got, setting())
		}
		revision++
		shell(owner, "echo "+setting()+" >next; mv next setting")
		for _, host := range bed.Hosts {
			must(t, observe.Wait(ctx, beside.Recovery, host+" stores "+setting(), func(ctx context.Context) (bool, string, error) {
				out, err := bed.Exec(ctx, host, "grep", "-rqa", "--include=*.save", setting(), "/var/lib/quorate/checkpoints")
				return err == nil, out, nil
			}))
		}
	}}
}
