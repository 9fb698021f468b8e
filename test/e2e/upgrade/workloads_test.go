package upgrade

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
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
func startWorkloads(c *e2etest.Test) []workload {
	c.Helper()
	cluster := c.AwaitCluster("it has a functional level", func(demo *v1alpha1.Cluster) bool { return demo.Status.FunctionalLevel > 0 })
	if cluster.Status.FunctionalLevel < version.Level2 {
		return nil
	}
	const allow = `[{"op": "add", "path": "/spec/allowedResourceTypes/0/checkpointRoots", "value": ["/var/lib/settings"]}]`
	c.Patch(cluster, allow)
	return []workload{startDatabase(c), startShares(c), startCheckpoint(c)}
}

// checkWorkloads checks the data. It returns a text that changes when a group moves or a server restarts.
func checkWorkloads(c *e2etest.Test) string {
	c.Helper()
	var text strings.Builder
	for _, w := range workloads {
		c.Within(pg.Recovery).AwaitOnline(w.group, "")
		w.check()
		a := c.Group(w.group).Status.Assignment
		fmt.Fprintf(&text, "%s on %s at epoch %d by processes", w.group, a.Node, a.Epoch)
		for _, server := range w.servers {
			pid := c.Host(a.Node).Exec("pgrep", "--oldest", "--full", server)
			text.WriteString(" " + pid)
		}
		text.WriteString("; ")
	}
	return text.String()
}

func moveWorkloads(c *e2etest.Test, host string) {
	c.Helper()
	for _, w := range workloads {
		if c.Group(w.group).Status.Assignment.Node != host {
			c.Within(pg.Recovery).Move(w.group, host)
		}
	}
	checkWorkloads(c)
}

// startDatabase starts the release's own sample, and a client that writes until the test ends.
func startDatabase(c *e2etest.Test) workload {
	c.Helper()
	db := &pg.Database{Lab: c.Lab, Cluster: c.Cluster, Samples: filepath.Dir(older.samples)}
	c.Must(db.Apply(c.Ctx))
	primary, _, err := db.Settle(c.Ctx)
	c.Must(err)
	_, err = db.SQL(c.Ctx, primary, pg.Schema)
	c.Must(err)
	clients := pg.StartClients(c.Lab, pg.Client{Address: pg.VirtualIP, Timeout: time.Second})
	c.Cleanup(clients.Stop)
	return workload{group: pg.Group, servers: []string{"bin/postgres"}, check: func() {
		_, _, err := db.Settle(c.Ctx)
		c.Must(err)
		_, err = clients.WaitWrites(c.Ctx, pg.Recovery, "", pg.VirtualIP)
		c.Must(err)
		report, err := clients.Check(c.Ctx, pg.VirtualIP)
		c.Must(err)
		c.Must(report.Err())
	}}
}

// startShares starts an SMB and an NFS share. Each check reads the first and the last file of both.
func startShares(c *e2etest.Test) workload {
	c.Helper()
	servers := fileserver.Lab{Lab: c.Lab, Cluster: c.Cluster}
	files := fileserver.Group{Name: "files", Address: "10.77.2.141", Disk: 3}
	c.Must(servers.CreateSecret(c.Ctx, "users", map[string]string{"writer": "secret"}))
	c.Must(servers.Start(c.Ctx, files, lab.Options{}.WithDefaults().DiskSize, "smb", "nfs"))
	export := files.Share("nfs", v1alpha1.ShareNFS)
	export.Spec.FileShare.NFS = &v1alpha1.NFSOptions{LeaseSeconds: new(int32(10))}
	c.Must(servers.Add(c.Ctx, files.SMBShare("smb", "users"), export))
	type share interface {
		Put(context.Context, string, []byte) error
		Get(context.Context, string) ([]byte, error)
	}
	shares := []share{
		fileserver.SMB{Lab: c.Lab, Address: files.Address, Share: "smb", User: "writer", Password: "secret"},
		fileserver.NFS{Lab: c.Lab, Address: files.Address, Share: "nfs"},
	}
	written := 0
	write := func() {
		written++
		name := strconv.Itoa(written)
		for _, s := range shares {
			// After a failover, an NFS server refuses new files until its grace period ends.
			c.Within(fileserver.Timeout).Eventually("the share accepts a file", func(ctx context.Context) error { return s.Put(ctx, name, []byte(name)) })
		}
	}
	write()
	return workload{group: files.Name, servers: []string{"smbd", "ganesha.nfsd"}, check: func() {
		last := strconv.Itoa(written)
		write()
		for _, s := range shares {
			for _, name := range []string{"1", last} {
				if got, err := s.Get(c.Ctx, name); err != nil || string(got) != name {
					c.Fatalf("%T: file %s has %q, %v", s, name, got, err)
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
func startCheckpoint(c *e2etest.Test) workload {
	c.Helper()
	inSettings := func(host, script string) string {
		return c.Host(host).Run("mkdir -p /var/lib/settings/app; cd /var/lib/settings/app; " + script)
	}
	revision := 0
	setting := func() string { return fmt.Sprintf("revision-%03d", revision) }
	inSettings("node-a", "echo "+setting()+" >setting")
	c.Apply(checkpointManifests)
	return workload{group: "settings", servers: []string{"sleep 7200"}, check: func() {
		owner := c.Group("settings").Status.Assignment.Node
		if got := inSettings(owner, "cat setting"); got != setting() {
			c.Fatalf("%s has the setting %q, want %q", owner, got, setting())
		}
		revision++
		inSettings(owner, "echo "+setting()+" >next; mv next setting")
		for _, host := range c.Hosts {
			c.Await(host+" stores "+setting(), func(ctx context.Context) (bool, string, error) {
				out, err := c.Exec(ctx, host, "grep", "-rqa", "--include=*.save", setting(), "/var/lib/quorate/checkpoints")
				return err == nil, out, nil
			})
		}
	}}
}
