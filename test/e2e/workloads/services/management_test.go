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
	"github.com/quorate/quorate/test/internal/e2etest"
)

var licences = beside.Site{Group: "licences", URL: "http://10.77.2.171:27000/"}

func managementPort(port int) beside.Site {
	return beside.Site{Group: "management", URL: fmt.Sprintf("http://10.77.2.172:%d/", port)}
}

// The tests of useNetworkName share this lab, because booting one takes longer than they do.
func TestQuorumDisk(t *testing.T) {
	c := startCluster(t, "mgmt-disk", "quorum-disk")
	c.Step("useNetworkName", useNetworkName)
	c.Step("management server", func(c *e2etest.Test) {
		installManagement(c)
		failOver(c)
		bringBack(c, func() {})
	})
}

func TestFileShareWitness(t *testing.T) {
	c := startCluster(t, "mgmt-share", "file-share-witness")
	share := t.TempDir()
	for _, host := range c.Hosts {
		mountWitness(c, host, share)
	}
	installManagement(c)
	c.Apply(c.ReadFile(sample + "file-share-witness/sync.yaml"))
	const copied = `cd /srv/quorate; cmp management/data/console management-copy/data/console; diff -r /etc/management management-copy/management`
	c.Visited(managementPort(7003))
	c.Host("node-a").Eventually(copied)
	failOver(c)
	c.Host("node-b").Eventually(copied)
	bringBack(c, func() { mountWitness(c, "node-a", share) })
}

// mountWitness shares a directory with a host through FUSE, because the machine's kernel may have no NFS or SMB client.
func mountWitness(c *e2etest.Test, host, dir string) {
	c.Helper()
	const path = "/srv/quorate-witness"
	c.Host(host).Run("mkdir -p " + path)
	pid, err := c.PID(host)
	c.Must(err)
	device, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	c.Must(err)
	defer device.Close()
	mount := exec.Command("nsenter", "--target", strconv.Itoa(pid), "--mount", "--pid", "--root", "--",
		"mount", "--internal-only", "-t", "fuse", "-o", "fd=3,rootmode=40000,user_id=0,group_id=0", "witness", path)
	mount.ExtraFiles = []*os.File{device}
	if out, err := mount.CombinedOutput(); err != nil {
		c.Fatalf("mounting the witness on %s: %v: %s", host, err, out)
	}
	fd, err := unix.FcntlInt(device.Fd(), unix.F_DUPFD_CLOEXEC, 0) // the server closes it when the host goes down
	c.Must(err)
	c.Must(unix.SetNonblock(fd, false))
	root, err := fs.NewLoopbackRoot(dir)
	c.Must(err)
	uncached := new(time.Duration(0))
	server, err := fuse.NewServer(fs.NewNodeFS(root, &fs.Options{EntryTimeout: uncached, AttrTimeout: uncached}), fmt.Sprint("/dev/fd/", fd), nil)
	c.Must(err)
	go server.Serve()
}

func installManagement(c *e2etest.Test) {
	c.Helper()
	for _, host := range c.Hosts {
		copyTo(c, host, sample+"hosts", "/root/management")
		c.Host(host).Run("sh /root/management/install.sh")
	}
	c.AwaitUp(c.Hosts...)
	c.Apply(c.ReadFile(sample + "common/20-licences.yaml"))
	c.Apply(c.ReadFile(sample + "common/21-management.yaml"))
	awaitApart(c)
}

func awaitApart(c *e2etest.Test) {
	c.Helper()
	c.AwaitOnline("licences", "node-b")
	c.AwaitOnline("management", "node-a")
}

// visit asks the three services, which must call themselves by the network name, and returns their counters.
func visit(c *e2etest.Test, consolePort int) (counts [3]int) {
	c.Helper()
	for i, port := range []int{7001, 7002, consolePort} {
		v := c.Visited(managementPort(port))
		if counts[i] = v.Count; v.Host != "manager" {
			c.Errorf("the service on port %d has the host name %q", port, v.Host)
		}
	}
	return counts
}

// failOver edits the configuration on node-a and cuts its power. node-b survives only with the witness's vote.
func failOver(c *e2etest.Test) {
	c.Helper()
	before, issued := visit(c, 7003), c.Visited(licences)
	checkHostName(c, "node-a")
	editConfiguration(c, "node-a", "node-b", 7004)
	c.Await("the witness votes", func(ctx context.Context) (bool, string, error) {
		q := &v1alpha1.QuorumConfig{}
		err := c.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, q)
		return err == nil && q.Status.Witness != nil && q.Status.Witness.Votes, fmt.Sprintf("%+v", q.Status), err
	})
	c.PowerCut("node-a")

	c.AwaitOnline("management", "node-b")
	for i, count := range visit(c, 7004) {
		if count <= before[i] {
			c.Errorf("the counter of service %d went from %d to %d", i, before[i], count)
		}
	}
	checkHostName(c, "node-b")
	if now := c.Visited(licences); now.PID != issued.PID || now.Count != issued.Count+2 {
		c.Errorf("the licence server answered %+v and then %+v: want the same process, and one licence for the engine in between", issued, now)
	}
}

// editConfiguration changes the console's port on the owner, and waits until the survivor has the save. The resource's status
// would report it up to a minute later.
func editConfiguration(c *e2etest.Test, owner, survivor string, consolePort int) {
	c.Helper()
	setting := fmt.Sprint("CONSOLE_PORT=", consolePort)
	c.Host(owner).Run("sed -i 's/^CONSOLE_PORT=.*/" + setting + "/' /etc/management/management.conf")
	c.Host(survivor).Eventually("grep -qa " + setting + " /var/lib/quorate/checkpoints/*.save")
}

// bringBack boots node-a, whose configuration is out of date by then. The groups must part again.
func bringBack(c *e2etest.Test, afterBoot func()) {
	c.Helper()
	editConfiguration(c, "node-b", "node-b", 7005)
	c.PowerOn("node-a")
	afterBoot()
	awaitApart(c)
	visit(c, 7005)
	awaitNothingLeft(c, "node-b")
}
