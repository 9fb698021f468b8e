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
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const diskSize = 256 << 20

var (
	files   = fileserver.Group{Name: "files", Address: "10.77.2.141", Disk: 3, Owners: []string{"node-b", "node-c"}}
	bed     *beside.Bed
	servers fileserver.Lab
	must    = beside.Must
)

func TestMain(m *testing.M) {
	o := lab.Options{Name: "nfs", Hosts: 3, Disks: 3, DiskSize: diskSize}
	os.Exit(beside.Main(m, o, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed, servers = b, fileserver.Lab{Lab: b.Lab, Cluster: b.Cluster}
		if err := bed.Cluster.WaitNodes(ctx, fileserver.Timeout, v1alpha1.NodeUp, bed.Hosts...); err != nil {
			return err
		}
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
	}))
}

func share(name string) *v1alpha1.Resource {
	r := files.Share(name, v1alpha1.ShareNFS)
	r.Spec.FileShare.NFS = &v1alpha1.NFSOptions{Version3: true, LeaseSeconds: new(int32(10))}
	return r
}

func clientOf(share string) fileserver.NFS {
	return fileserver.NFS{Lab: bed.Lab, Address: files.Address, Share: share, Version: 3}
}

func onOwner(t *testing.T, ctx context.Context, script string) string {
	t.Helper()
	out, err := servers.OnOwner(ctx, files, "sh", "-ec", script)
	must(t, err)
	return strings.TrimSpace(out)
}

func server(t *testing.T, ctx context.Context) string {
	t.Helper()
	return onOwner(t, ctx, "pgrep -x ganesha.nfsd")
}

func eventually(t *testing.T, ctx context.Context, what string, check func(context.Context) error) {
	t.Helper()
	must(t, observe.Wait(ctx, fileserver.Timeout, what, func(ctx context.Context) (bool, string, error) {
		err := check(ctx)
		return err == nil, fmt.Sprint(err), nil
	}))
}

func awaitShare(t *testing.T, ctx context.Context, name string) {
	t.Helper()
	eventually(t, ctx, name+" is served", func(ctx context.Context) error { _, err := clientOf(name).List(ctx, ""); return err })
}

// read has a client open a large file. The client stalls with the file's handle until finish reads and checks the rest.
func read(t *testing.T, ctx context.Context, share string, reconnect bool) (finish func()) {
	t.Helper()
	content, name := make([]byte, 16<<20), rand.Text()
	rand.Read(content)
	must(t, clientOf(share).Put(ctx, name, content))
	url := clientOf(share).URL(name)
	if reconnect {
		url = strings.TrimSuffix(url, "&autoreconnect=0")
	}
	out, in := io.Pipe()
	go func() {
		in.CloseWithError(bed.ExecStreams(ctx, lab.Streams{Out: in, Err: os.Stderr}, lab.Client, "nfs-cat", url))
	}()
	t.Cleanup(func() { out.Close() })
	head := make([]byte, 1)
	_, err := io.ReadFull(out, head)
	must(t, err)
	return func() {
		t.Helper()
		if rest, err := io.ReadAll(out); err != nil || !bytes.Equal(append(head, rest...), content) {
			t.Fatalf("the client of %s read %d of %d bytes: %v", share, 1+len(rest), len(content), err)
		}
	}
}

func TestShares(t *testing.T) {
	ctx := bed.Begin(t, beside.Site{Group: files.Name})
	beside.Audit(t, bed.Lab)
	for _, scenario := range []struct {
		name string
		run  func(*testing.T, context.Context)
	}{
		{"edits", edits}, {"bad share", badShare}, {"agent restart", agentRestart}, {"blackout", blackout},
		{"server dies", serverDies}, {"move", move}, {"guardian", guardian},
	} {
		if !t.Run(scenario.name, func(t *testing.T) { scenario.run(t, ctx) }) {
			return
		}
	}
}

// undisturbed requires that the server and a client's connection outlive what happens.
func undisturbed(t *testing.T, ctx context.Context, happen func()) {
	t.Helper()
	before, finish := server(t, ctx), read(t, ctx, "steady", false)
	happen()
	finish()
	if now := server(t, ctx); now != before {
		t.Errorf("the server %s was replaced by %s", before, now)
	}
}

func edits(t *testing.T, ctx context.Context) {
	undisturbed(t, ctx, func() {
		other := share("other")
		other.Spec.SeparateMonitor = true
		must(t, servers.Add(ctx, other))
		must(t, clientOf("other").Put(ctx, "a", []byte("a")))
		finish, before := read(t, ctx, "other", false), other.DeepCopy()
		other.Spec.FileShare.Clients = []v1alpha1.ShareClient{{Client: "10.77.2.0/24", Access: v1alpha1.ShareReadOnly}}
		must(t, bed.Cluster.Patch(ctx, other, client.MergeFrom(before)))
		must(t, observe.Wait(ctx, fileserver.Timeout, "the share is read-only", func(ctx context.Context) (bool, string, error) {
			err := clientOf("other").Put(ctx, rand.Text(), []byte("b"))
			return err != nil && strings.Contains(err.Error(), "ROFS"), fmt.Sprint(err), nil
		}))
		finish()
		must(t, bed.Cluster.Delete(ctx, other))
		must(t, observe.Wait(ctx, fileserver.Timeout, "the share is gone", func(ctx context.Context) (bool, string, error) {
			_, err := clientOf("other").List(ctx, "")
			return err != nil, "", nil
		}))
		onOwner(t, ctx, "mkdir "+files.Path("home/alice"))
		awaitShare(t, ctx, "alice")
	})
}

func badShare(t *testing.T, ctx context.Context) {
	undisturbed(t, ctx, func() {
		onOwner(t, ctx, "ln -s steady "+files.Path("link"))
		must(t, bed.Cluster.Create(ctx, share("link")))
		must(t, observe.Wait(ctx, fileserver.Timeout, "the share has failed for good", func(ctx context.Context) (bool, string, error) {
			r, err := bed.Cluster.Resource(ctx, files.Name+"-link")
			if err != nil {
				return false, "", err
			}
			s := r.Status
			return s.State == v1alpha1.ResourceFailed && s.Restarts == 3 && strings.Contains(s.Message, "symbolic link"), fmt.Sprintf("%+v", s), nil
		}))
		onOwner(t, ctx, "mkdir "+files.Path("home/carol"))
		awaitShare(t, ctx, "carol")
		must(t, bed.Cluster.Delete(ctx, share("link")))
	})
}

func agentRestart(t *testing.T, ctx context.Context) {
	undisturbed(t, ctx, func() {
		must(t, bed.KillProcess(ctx, files.Owners[0], "agent"))
		onOwner(t, ctx, "mkdir "+files.Path("home/bob"))
		awaitShare(t, ctx, "bob")
	})
}

func blackout(t *testing.T, ctx context.Context) {
	undisturbed(t, ctx, func() {
		for _, host := range bed.Hosts[1:] {
			must(t, bed.Cut(ctx, lab.Link{A: host, B: "all"}))
		}
		eventually(t, ctx, "the server is frozen", func(ctx context.Context) error {
			_, err := bed.Exec(ctx, files.Owners[0], "sh", "-c", `find /sys/fs/cgroup -path '*/nfs-*/cgroup.events' | xargs grep -x 'frozen 1'`)
			return err
		})
		must(t, bed.HealAll(ctx))
		must(t, bed.Cluster.WaitNodes(ctx, fileserver.Timeout, v1alpha1.NodeUp, bed.Hosts...))
	})
}

// handlesSurvive requires that clients of both shares go on with their file handles.
func handlesSurvive(t *testing.T, ctx context.Context, happen func()) {
	t.Helper()
	steady, home := read(t, ctx, "steady", true), read(t, ctx, "home", true)
	happen()
	awaitShare(t, ctx, "steady")
	home()
	steady()
}

func serverDies(t *testing.T, ctx context.Context) {
	handlesSurvive(t, ctx, func() { onOwner(t, ctx, "kill -KILL "+server(t, ctx)) })
}

func wantNoServer(t *testing.T, ctx context.Context, host string) {
	t.Helper()
	eventually(t, ctx, host+" has no server and no disk", func(ctx context.Context) error {
		_, err := bed.Exec(ctx, host, "sh", "-c", "! pgrep -x ganesha.nfsd && ! mountpoint "+files.Path(""))
		return err
	})
}

func move(t *testing.T, ctx context.Context) {
	handlesSurvive(t, ctx, func() { must(t, bed.Cluster.Move(ctx, fileserver.Timeout, files.Name, files.Owners[1])) })
	wantNoServer(t, ctx, files.Owners[0])
}

func guardian(t *testing.T, ctx context.Context) {
	handlesSurvive(t, ctx, func() {
		onOwner(t, ctx, "kill -STOP $(pgrep -f '[q]uorate-agent run')")
		must(t, bed.Cluster.WaitOnline(ctx, fileserver.Timeout, files.Name, files.Owners[0]))
	})
	wantNoServer(t, ctx, files.Owners[1])
}
