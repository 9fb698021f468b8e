package nested

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/observe"
)

// cluster is an inner cluster of two containers, with one group that has the cluster's name.
type cluster struct {
	plane *innerPlane
	site  beside.Site
	// hosts are the outer nodes, by the name of the inner node that they run.
	hosts map[string]string
	// client is the host that loads the page.
	client string
	// edits are pairs of a text in the sample and its replacement.
	edits []string
	// visits is the highest count that the page has acknowledged.
	visits int
}

func newCluster(plane *innerPlane, name, address, firstHost, secondHost string) *cluster {
	return &cluster{
		plane: plane, site: beside.Site{Group: name, URL: "http://" + address + "/"}, client: lab.Client,
		hosts: map[string]string{name + "-1": firstHost, name + "-2": secondHost},
	}
}

func TestContainerClusters(t *testing.T) {
	c := bed.Begin(t)
	prepareHosts(c)
	plane := startInnerPlane(c)

	c.Step("one host", func(c *e2etest.Test) {
		inner := newCluster(plane, "wiki", "10.77.2.170", "node-a", "node-a")
		inner.create(c, "one-host")
		inner.restartAgents(c)
		inner.hangOwner(c)
		inner.stopOwner(c)
		inner.stopAll(c)
	})
	c.Step("one host, private network", func(c *e2etest.Test) {
		inner := newCluster(plane, "desk", "172.30.0.170", "node-b", "node-b")
		inner.client = "node-b"
		inner.edits = []string{"wiki-heartbeat", "wiki-heartbeat", "wiki", "desk", "node-a", "node-b", "Bridged", "Private", "10.77.2.", "172.30.0."}
		inner.create(c, "one-host")
		inner.stopOwner(c)
		inner.stopAll(c)
	})
	c.Step("host and container", func(c *e2etest.Test) { hostAndContainer(c, plane) })
	c.Step("two hosts", func(c *e2etest.Test) {
		inner := newCluster(plane, "blog", "10.77.2.180", "node-a", "node-b")
		inner.create(c, "two-hosts")
		inner.refuseOneHost(c)
		inner.killOwner(c, inner.visit(c).Host)
		inner.preemptOwner(c)
		owner := inner.visit(c).Host
		c.PowerCut(inner.hosts[owner])
		inner.failsOver(c, owner)
	})
}

// create applies a sample, and waits until the inner cluster can survive the loss of a node.
func (inner *cluster) create(c *e2etest.Test, sample string) {
	c.Helper()
	inner.apply(c, sample)
	inner.settle(c)
}

func (inner *cluster) apply(c *e2etest.Test, sample string) {
	c.Helper()
	c.OnFailure(inner.logNodes)
	// The lab shares the machine's kernel, so no agent in it may even try a real reset. The package scsi tests that in a guest.
	edit := strings.NewReplacer(append(inner.edits, "[quorate-agent, run,", "[quorate-agent, run, --sysrq-trigger=,")...)
	read := func(file string) string {
		manifests := c.ReadFile(samples + "/" + sample + "/" + file)
		return edit.Replace(manifests)
	}
	c.Must(inner.plane.admin.Run(c.Ctx, read("inner.yaml"), "apply", "-f", "-"))
	for node, host := range inner.hosts {
		kubeconfig := c.ReadFile(inner.plane.kubeconfig(c, install.Agent(node)))
		c.Host(host).Run(`mkdir -p $1; printf %s "$2" >$1/kubeconfig`, "/srv/quorate/nodes/"+node+"/etc", kubeconfig)
	}
	c.Apply(read("containers.yaml"))
}

func (inner *cluster) logNodes(c *e2etest.Test) {
	for node, host := range inner.hosts {
		log, _ := c.Host(host).Try("tail -n 40 /run/quorate/log*/*" + node + "*")
		c.Logf("%s:\n%s", node, log)
	}
	if g, err := inner.plane.Group(c.Ctx, inner.site.Group); err == nil {
		c.Log(observe.Describe(g))
	}
}

// settle waits until both nodes and the witness vote, and the page is served.
func (inner *cluster) settle(c *e2etest.Test) {
	c.Helper()
	for node := range inner.hosts {
		c.Must(inner.plane.WaitNodes(c.Ctx, beside.Recovery, v1alpha1.NodeUp, node))
	}
	c.Await("all three votes count", func(ctx context.Context) (bool, string, error) {
		var q v1alpha1.QuorumConfig
		err := inner.plane.Get(ctx, client.ObjectKey{Name: inner.site.Group}, &q)
		return q.Status.VotesPresent == 3 && q.Status.Witness != nil && q.Status.Witness.Votes, fmt.Sprintf("%+v", q.Status), err
	})
	c.Must(inner.plane.WaitOnline(c.Ctx, beside.Recovery, inner.site.Group, ""))
	inner.visit(c)
}

// visit loads the page, and checks that no acknowledged visit was lost.
func (inner *cluster) visit(c *e2etest.Test) beside.Visit {
	c.Helper()
	var v beside.Visit
	c.Await(inner.site.Group+" is served", func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, inner.client, "curl", "-sS", "--max-time", "2", inner.site.URL)
		return err == nil && json.Unmarshal([]byte(out), &v) == nil, fmt.Sprint(out, err), nil
	})
	if v.Count <= inner.visits {
		c.Fatalf("%s counts %d visits after %d were acknowledged", v.Host, v.Count, inner.visits)
	}
	inner.visits = v.Count
	if v.Host == physicalHost { // the page gives the host name, which only in a container is that of the node
		v.Host = physicalNode
	}
	return v
}

func (inner *cluster) peer(node string) string {
	if name, first := strings.CutSuffix(node, "-1"); first {
		return name + "-2"
	}
	return inner.site.Group + "-1"
}

func (inner *cluster) failsOver(c *e2etest.Test, from string) {
	c.Helper()
	c.Must(inner.plane.WaitOnline(c.Ctx, beside.Recovery, inner.site.Group, inner.peer(from)))
	if v := inner.visit(c); v.Host != inner.peer(from) {
		c.Fatalf("%s serves the page, want %s", v.Host, inner.peer(from))
	}
}

// cgroup is the directory of a container's cgroup on its host, which is also what the outer agent freezes.
func cgroup(c *e2etest.Test, node string) string {
	c.Helper()
	r := c.Resource(node)
	return "/sys/fs/cgroup/quorate/container-" + string(r.UID)
}

// restartAgents kills the agent of the owner's host, and then the one in its container. Their successors adopt what runs.
func (inner *cluster) restartAgents(c *e2etest.Test) {
	c.Helper()
	before := inner.visit(c)
	c.Must(c.KillProcess(c.Ctx, inner.hosts[before.Host], "agent"))
	// Wait until the outer agent has adopted the containers.
	c.Host(inner.hosts[before.Host]).Eventually("grep 'Adopted the groups' /var/log/agent.log")
	// The container's first process has the same command line, and is older.
	newest := fmt.Sprintf("pgrep -n -f '^quorate-agent run .*--node %s'", before.Host)
	agent := c.Host(inner.hosts[before.Host]).Run(newest)
	c.Host(inner.hosts[before.Host]).Run("kill -KILL " + agent)
	// Wait until a new agent runs.
	c.Host(inner.hosts[before.Host]).Eventually(fmt.Sprintf("test $(%s) -gt %s", newest, agent))
	inner.settle(c)
	c.WantSameProcess(before, inner.visit(c))
}

// freeze freezes a container as the outer agent does, and checks that this includes the application.
func (inner *cluster) freeze(c *e2etest.Test, node string) {
	c.Helper()
	dir := cgroup(c, node)
	c.Host(inner.hosts[node]).Run("echo 1 >$1/cgroup.freeze", dir)
	// Wait until the application is frozen.
	c.Host(inner.hosts[node]).Eventually("grep -x 'frozen 1' " + dir + "/quorate/*/cgroup.events")
}

// hangOwner freezes the owner with its loopback file mounted. The kernel could still write its cache back, so the successor must wait.
func (inner *cluster) hangOwner(c *e2etest.Test) {
	c.Helper()
	owner := inner.visit(c).Host
	inner.freeze(c, owner)
	c.Await("the successor finds the file in use", func(ctx context.Context) (bool, string, error) {
		r, err := inner.plane.Resource(ctx, inner.site.Group+"-disk")
		if err != nil {
			return false, "", err
		}
		return strings.Contains(r.Status.Message, "still in use on this host"), fmt.Sprintf("%+v", r.Status), nil
	})
	c.Host(inner.hosts[owner]).Run("! grep /srv/quorate/wiki /proc/$(head -n 1 $1/init/cgroup.procs)/mountinfo", cgroup(c, inner.peer(owner)))
	inner.killOwner(c, owner)
}

// preemptOwner freezes the owner with a passed-through disk mounted. The successor fences it with the reservation.
func (inner *cluster) preemptOwner(c *e2etest.Test) {
	c.Helper()
	owner := inner.visit(c).Host
	inner.freeze(c, owner)
	inner.failsOver(c, owner)
	_, err := c.Host(inner.hosts[owner]).Try(
		"echo late | dd conv=fsync of=/proc/$(head -n 1 " + cgroup(c, owner) + "/init/cgroup.procs)/root/srv/quorate/" + inner.site.Group + "/late")
	if err == nil || !strings.Contains(err.Error(), "Input/output error") && !strings.Contains(err.Error(), "Read-only") {
		c.Errorf("a write through the old owner's mount: %v", err)
	}
	inner.killOwner(c, owner)
}

// killOwner kills a container. The outer cluster restarts it, and the inner cluster sees a node that has rebooted.
func (inner *cluster) killOwner(c *e2etest.Test, node string) {
	c.Helper()
	before, err := inner.plane.Node(c.Ctx, node)
	c.Must(err)
	c.Host(inner.hosts[node]).Run("echo 1 >$1/cgroup.kill", cgroup(c, node))
	c.Await(node+" has rebooted", func(ctx context.Context) (bool, string, error) {
		now, err := inner.plane.Node(ctx, node)
		if err != nil {
			return false, "", err
		}
		was, is := before.Status.Agent, now.Status.Agent
		return is.BootID != was.BootID && is.Incarnation > was.Incarnation && now.Status.Generation > before.Status.Generation, fmt.Sprintf("%+v", is), nil
	})
	inner.settle(c)
}

// stopOwner takes the owner's container offline in the outer cluster. Its agent moves the group first.
func (inner *cluster) stopOwner(c *e2etest.Test) {
	c.Helper()
	owner := inner.visit(c).Host
	c.SetDesiredState(owner, v1alpha1.DesiredOffline)
	inner.failsOver(c, owner)
	g, err := inner.plane.Group(c.Ctx, inner.site.Group)
	c.Must(err)
	if f := g.Status.LastFailover; f != nil && f.Epoch == g.Status.Assignment.Epoch && len(f.Proofs) > 0 {
		c.Errorf("the group failed over, and did not move: %s", observe.Describe(g))
	}
}

// refuseOneHost edits a container so that it would join its peer's host. The edit is refused, and the container keeps running.
func (inner *cluster) refuseOneHost(c *e2etest.Test) {
	c.Helper()
	setOwner := func(host string) {
		r := c.Resource("blog-2")
		c.Patch(r, fmt.Sprintf(`{"spec":{"possibleOwners":[%q]}}`, host))
	}
	before := c.Host("node-b").Run("head -n 1 $1/init/cgroup.procs", cgroup(c, "blog-2"))
	setOwner("node-a")
	c.AwaitResource("blog-2", "the edit is refused", func(r *v1alpha1.Resource) bool {
		accepted := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
		return accepted != nil && accepted.Reason == v1alpha1.ResourceReasonDiskInUse
	})
	setOwner("node-b")
	c.Host("node-b").Run("grep -x $1 $2/init/cgroup.procs", before, cgroup(c, "blog-2"))
}

// stopAll takes both containers of a host offline, the second with the group running in it.
func (inner *cluster) stopAll(c *e2etest.Test) {
	c.Helper()
	for node := range inner.hosts {
		c.SetDesiredState(node, v1alpha1.DesiredOffline)
	}
	// Wait until no loop device, mount, process or cgroup is left.
	c.Host(inner.hosts[inner.site.Group+"-1"]).Eventually(fmt.Sprintf(
		`! cat /sys/block/loop*/loop/backing_file /proc/[0-9]*/mountinfo | grep -e shared-%[1]s -e /srv/quorate/%[1]s &&
! pgrep -a quorate-visits && ! ls -d /sys/fs/cgroup/quorate/container-*`, inner.site.Group))
}
