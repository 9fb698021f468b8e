package nfs

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

const diskSize = 256 << 20

var (
	files   = fileserver.Group{Name: "files", Address: "10.77.2.141", Disk: 3, Owners: []string{"node-b", "node-c"}}
	servers fileserver.Lab
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "nfs", Disks: 3, DiskSize: diskSize}, Patience: fileserver.Timeout}

func TestMain(m *testing.M) { os.Exit(bed.Main(m, startServer)) }

func startServer(ctx context.Context) error {
	servers = fileserver.Lab{Lab: bed.Lab, Cluster: bed.Cluster}
	for _, host := range files.Owners {
		if err := servers.StartRPCBind(ctx, host); err != nil {
			return err
		}
	}
	if err := servers.Start(ctx, files, diskSize); err != nil {
		return err
	}
	home := share("home")
	home.Spec.SeparateMonitor, home.Spec.FileShare.Subdirectories = true, true
	return servers.Add(ctx, share("steady"), home)
}

func share(name string) *v1alpha1.Resource {
	r := files.Share(name, v1alpha1.ShareNFS)
	r.Spec.FileShare.NFS = &v1alpha1.NFSOptions{Version3: true, LeaseSeconds: new(int32(10))}
	return r
}

func clientOf(share string) fileserver.NFS {
	return fileserver.NFS{Lab: bed.Lab, Address: files.Address, Share: share, Version: 3}
}

func onOwner(c *e2etest.Test, script string) string {
	c.Helper()
	return c.Host(c.Owner(files.Name)).Run(script)
}

func server(c *e2etest.Test) string {
	c.Helper()
	return onOwner(c, "pgrep -x ganesha.nfsd")
}

func awaitShare(c *e2etest.Test, name string) {
	c.Helper()
	c.Eventually(name+" is served", func(ctx context.Context) error { _, err := clientOf(name).List(ctx, ""); return err })
}

// read has a client open a large file. The client stalls with the file's handle until finish reads and checks the rest.
func read(c *e2etest.Test, share string, reconnect bool) (finish func()) {
	c.Helper()
	content, name := make([]byte, 16<<20), rand.Text()
	rand.Read(content)
	c.Must(clientOf(share).Put(c.Ctx, name, content))
	url := clientOf(share).URL(name)
	if reconnect {
		url = strings.TrimSuffix(url, "&autoreconnect=0")
	}
	out, in := io.Pipe()
	go func() {
		in.CloseWithError(c.ExecStreams(c.Ctx, lab.Streams{Out: in, Err: os.Stderr}, lab.Client, "nfs-cat", url))
	}()
	c.Cleanup(func() { out.Close() })
	head := make([]byte, 1)
	_, err := io.ReadFull(out, head)
	c.Must(err)
	return func() {
		c.Helper()
		if rest, err := io.ReadAll(out); err != nil || !bytes.Equal(append(head, rest...), content) {
			c.Fatalf("the client of %s read %d of %d bytes: %v", share, 1+len(rest), len(content), err)
		}
	}
}

func TestShares(t *testing.T) {
	c := bed.Begin(t)
	for _, scenario := range []struct {
		name string
		run  func(*e2etest.Test)
	}{
		{"edits", edits}, {"bad share", badShare}, {"agent restart", agentRestart}, {"blackout", blackout},
		{"server dies", serverDies}, {"move", move}, {"guardian", guardian},
	} {
		if !c.Step(scenario.name, func(c *e2etest.Test) { scenario.run(c) }) {
			return
		}
	}
}

// undisturbed requires that the server and a client's connection outlive what happens.
func undisturbed(c *e2etest.Test, happen func()) {
	c.Helper()
	before, finish := server(c), read(c, "steady", false)
	happen()
	finish()
	if now := server(c); now != before {
		c.Errorf("the server %s was replaced by %s", before, now)
	}
}

func edits(c *e2etest.Test) {
	undisturbed(c, func() {
		other := share("other")
		other.Spec.SeparateMonitor = true
		c.Must(servers.Add(c.Ctx, other))
		c.Must(clientOf("other").Put(c.Ctx, "a", []byte("a")))
		finish, before := read(c, "other", false), other.DeepCopy()
		other.Spec.FileShare.Clients = []v1alpha1.ShareClient{{Client: "10.77.2.0/24", Access: v1alpha1.ShareReadOnly}}
		c.Must(c.Cluster.Patch(c.Ctx, other, client.MergeFrom(before)))
		c.Await("the share is read-only", func(ctx context.Context) (bool, string, error) {
			err := clientOf("other").Put(ctx, rand.Text(), []byte("b"))
			return err != nil && strings.Contains(err.Error(), "ROFS"), fmt.Sprint(err), nil
		})
		finish()
		c.Must(c.Cluster.Delete(c.Ctx, other))
		c.Await("the share is gone", func(ctx context.Context) (bool, string, error) {
			_, err := clientOf("other").List(ctx, "")
			return err != nil, "", nil
		})
		onOwner(c, "mkdir "+files.Path("home/alice"))
		awaitShare(c, "alice")
	})
}

func badShare(c *e2etest.Test) {
	undisturbed(c, func() {
		onOwner(c, "ln -s steady "+files.Path("link"))
		c.Must(c.Cluster.Create(c.Ctx, share("link")))
		c.AwaitResource(files.Name+"-link", "the share has failed for good", func(r *v1alpha1.Resource) bool {
			s := r.Status
			return s.State == v1alpha1.ResourceFailed && s.Restarts == 3 && strings.Contains(s.Message, "symbolic link")
		})
		onOwner(c, "mkdir "+files.Path("home/carol"))
		awaitShare(c, "carol")
		c.Must(c.Cluster.Delete(c.Ctx, share("link")))
	})
}

func agentRestart(c *e2etest.Test) {
	undisturbed(c, func() {
		c.Must(c.KillProcess(c.Ctx, files.Owners[0], "agent"))
		onOwner(c, "mkdir "+files.Path("home/bob"))
		awaitShare(c, "bob")
	})
}

func blackout(c *e2etest.Test) {
	undisturbed(c, func() {
		for _, host := range c.Hosts[1:] {
			c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all"}))
		}
		c.Host(files.Owners[0]).Eventually(`find /sys/fs/cgroup -path '*/nfs-*/cgroup.events' | xargs grep -x 'frozen 1'`)
		c.Must(c.HealAll(c.Ctx))
		c.AwaitUp(c.Hosts...)
	})
}

// handlesSurvive requires that clients of both shares go on with their file handles.
func handlesSurvive(c *e2etest.Test, happen func()) {
	c.Helper()
	steady, home := read(c, "steady", true), read(c, "home", true)
	happen()
	awaitShare(c, "steady")
	home()
	steady()
}

func serverDies(c *e2etest.Test) {
	handlesSurvive(c, func() { onOwner(c, "kill -KILL "+server(c)) })
}

func wantNoServer(c *e2etest.Test, host string) {
	c.Helper()
	c.Host(host).Eventually("! pgrep -x ganesha.nfsd && ! mountpoint " + files.Path(""))
}

func move(c *e2etest.Test) {
	handlesSurvive(c, func() { c.Move(files.Name, files.Owners[1]) })
	wantNoServer(c, files.Owners[0])
}

func guardian(c *e2etest.Test) {
	handlesSurvive(c, func() {
		onOwner(c, "kill -STOP $(pgrep -f '[q]uorate-agent run')")
		c.AwaitOnline(files.Name, files.Owners[0])
	})
	wantNoServer(c, files.Owners[1])
}
