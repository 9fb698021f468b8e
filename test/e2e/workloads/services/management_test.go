package services

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
)

var licences = beside.Site{Group: "licences", URL: "http://10.77.2.171:27000/"}

func managementPort(port int) beside.Site {
	return beside.Site{Group: "management", URL: fmt.Sprintf("http://10.77.2.172:%d/", port)}
}

// The tests of useNetworkName share this lab, because booting one takes longer than they do.
func TestQuorumDisk(t *testing.T) {
	c := startCluster(t, "mgmt-disk", "quorum-disk")
	beside.Audit(t, c.Lab)
	t.Run("useNetworkName", c.useNetworkName)
	t.Run("management server", func(t *testing.T) {
		c.installManagement(t)
		c.failOver(t)
		c.bringBack(t, func() {})
	})
}

func TestFileShareWitness(t *testing.T) {
	c := startCluster(t, "mgmt-share", "file-share-witness")
	share := t.TempDir()
	for _, host := range c.Hosts {
		c.mountWitness(t, host, share)
	}
	beside.Audit(t, c.Lab)
	c.installManagement(t)
	c.create(t, read(t, sample+"file-share-witness/sync.yaml"))
	const copied = `cd /srv/quorate; cmp management/data/console management-copy/data/console; diff -r /etc/management management-copy/management`
	c.Visited(t, t.Context(), managementPort(7003))
	c.await(t, "node-a", copied)
	c.failOver(t)
	c.await(t, "node-b", copied)
	c.bringBack(t, func() { c.mountWitness(t, "node-a", share) })
}

// mountWitness shares a directory with a host through FUSE, because the machine's kernel may have no NFS or SMB client.
func (c cluster) mountWitness(t *testing.T, host, dir string) {
	t.Helper()
	const path = "/srv/quorate-witness"
	c.run(t, host, "mkdir -p "+path)
	pid, err := c.PID(host)
	must(t, err)
	device, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	must(t, err)
	defer device.Close()
	mount := exec.Command("nsenter", "--target", strconv.Itoa(pid), "--mount", "--pid", "--root", "--",
		"mount", "--internal-only", "-t", "fuse", "-o", "fd=3,rootmode=40000,user_id=0,group_id=0", "witness", path)
	mount.ExtraFiles = []*os.File{device}
	if out, err := mount.CombinedOutput(); err != nil {
		t.Fatalf("mounting the witness on %s: %v: %s", host, err, out)
	}
	fd, err := unix.FcntlInt(device.Fd(), unix.F_DUPFD_CLOEXEC, 0) // the server closes it when the host goes down
	must(t, err)
	must(t, unix.SetNonblock(fd, false))
	root, err := fs.NewLoopbackRoot(dir)
	must(t, err)
	uncached := new(time.Duration(0))
	server, err := fuse.NewServer(fs.NewNodeFS(root, &fs.Options{EntryTimeout: uncached, AttrTimeout: uncached}), fmt.Sprint("/dev/fd/", fd), nil)
	must(t, err)
	go server.Serve()
}

func (c cluster) installManagement(t *testing.T) {
	t.Helper()
	for _, host := range c.Hosts {
		c.copyTo(t, host, sample+"hosts", "/root/management")
		c.run(t, host, "sh /root/management/install.sh")
	}
	must(t, c.Cluster.WaitNodes(t.Context(), beside.Recovery, v1alpha1.NodeUp, c.Hosts...))
	c.create(t, read(t, sample+"common/20-licences.yaml"))
	c.create(t, read(t, sample+"common/21-management.yaml"))
	c.awaitApart(t)
}

func (c cluster) awaitApart(t *testing.T) {
	t.Helper()
	must(t, c.Cluster.WaitOnline(t.Context(), beside.Recovery, "licences", "node-b"))
	must(t, c.Cluster.WaitOnline(t.Context(), beside.Recovery, "management", "node-a"))
}

// visit asks the three services, which must call themselves by the network name, and returns their counters.
func (c cluster) visit(t *testing.T, consolePort int) (counts [3]int) {
	t.Helper()
	for i, port := range []int{7001, 7002, consolePort} {
		v := c.Visited(t, t.Context(), managementPort(port))
		if counts[i] = v.Count; v.Host != "manager" {
			t.Errorf("the service on port %d has the host name %q", port, v.Host)
		}
	}
	return counts
}

// failOver edits the configuration on node-a and cuts its power. node-b survives only with the witness's vote.
func (c cluster) failOver(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	before, issued := c.visit(t, 7003), c.Visited(t, ctx, licences)
	c.checkHostName(t, "node-a")
	c.editConfiguration(t, "node-a", "node-b", 7004)
	must(t, observe.Wait(ctx, beside.Recovery, "the witness votes", func(ctx context.Context) (bool, string, error) {
		q := &v1alpha1.QuorumConfig{}
		err := c.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, q)
		return err == nil && q.Status.Witness != nil && q.Status.Witness.Votes, fmt.Sprintf("%+v", q.Status), err
	}))
	_, err := c.Kill(ctx, "node-a")
	must(t, err)

	must(t, c.Cluster.WaitOnline(ctx, beside.Recovery, "management", "node-b"))
	for i, count := range c.visit(t, 7004) {
		if count <= before[i] {
			t.Errorf("the counter of service %d went from %d to %d", i, before[i], count)
		}
	}
	c.checkHostName(t, "node-b")
	if now := c.Visited(t, ctx, licences); now.PID != issued.PID || now.Count != issued.Count+2 {
		t.Errorf("the licence server answered %+v and then %+v: want the same process, and one licence for the engine in between", issued, now)
	}
}

// editConfiguration changes the console's port on the owner, and waits until the survivor has the save. The resource's status
// would report it up to a minute later.
func (c cluster) editConfiguration(t *testing.T, owner, survivor string, consolePort int) {
	t.Helper()
	setting := fmt.Sprint("CONSOLE_PORT=", consolePort)
	c.run(t, owner, "sed -i 's/^CONSOLE_PORT=.*/"+setting+"/' /etc/management/management.conf")
	c.await(t, survivor, "grep -qa "+setting+" /var/lib/quorate/checkpoints/*.save")
}

// bringBack boots node-a, whose configuration is out of date by then. The groups must part again.
func (c cluster) bringBack(t *testing.T, afterBoot func()) {
	t.Helper()
	c.editConfiguration(t, "node-b", "node-b", 7005)
	must(t, c.Start(t.Context(), "node-a"))
	afterBoot()
	c.awaitApart(t)
	c.visit(t, 7005)
	c.awaitNothingLeft(t, "node-b")
}
