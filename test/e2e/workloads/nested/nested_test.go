package nested

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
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
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	beside.Audit(t, bed.Lab)
	prepareHosts(t, ctx)
	plane := startInnerPlane(t, ctx)

	t.Run("one host", func(t *testing.T) {
		c := newCluster(plane, "wiki", "10.77.2.170", "node-a", "node-a")
		c.create(t, ctx, "one-host")
		c.restartAgents(t, ctx)
		c.hangOwner(t, ctx)
		c.stopOwner(t, ctx)
		c.stopAll(t, ctx)
	})
	t.Run("one host, private network", func(t *testing.T) {
		c := newCluster(plane, "desk", "172.30.0.170", "node-b", "node-b")
		c.client = "node-b"
		c.edits = []string{"wiki-heartbeat", "wiki-heartbeat", "wiki", "desk", "node-a", "node-b", "Bridged", "Private", "10.77.2.", "172.30.0."}
		c.create(t, ctx, "one-host")
		c.stopOwner(t, ctx)
		c.stopAll(t, ctx)
	})
	t.Run("two hosts", func(t *testing.T) {
		c := newCluster(plane, "blog", "10.77.2.180", "node-a", "node-b")
		c.create(t, ctx, "two-hosts")
		c.refuseOneHost(t, ctx)
		c.killOwner(t, ctx, c.visit(t, ctx).Host)
		c.preemptOwner(t, ctx)
		owner := c.visit(t, ctx).Host
		_, err := bed.Kill(ctx, c.hosts[owner])
		must(t, err)
		c.failsOver(t, ctx, owner)
	})
}

// create applies a sample, and waits until the inner cluster can survive the loss of a node.
func (c *cluster) create(t *testing.T, ctx context.Context, sample string) {
	t.Helper()
	t.Cleanup(func() { c.dump(t) })
	// The lab shares the machine's kernel, so no agent in it may even try a real reset. The package scsi tests that in a guest.
	edit := strings.NewReplacer(append(c.edits, "[quorate-agent, run,", "[quorate-agent, run, --sysrq-trigger=,")...)
	read := func(file string) string {
		manifests, err := os.ReadFile(samples + "/" + sample + "/" + file)
		must(t, err)
		return edit.Replace(string(manifests))
	}
	must(t, c.plane.admin.Run(ctx, read("inner.yaml"), "apply", "-f", "-"))
	for node, host := range c.hosts {
		kubeconfig, err := os.ReadFile(c.plane.kubeconfig(t, install.Agent(node)))
		must(t, err)
		shell(t, ctx, host, `mkdir -p $1; printf %s "$2" >$1/kubeconfig`, "/srv/quorate/nodes/"+node+"/etc", string(kubeconfig))
	}
	for _, object := range beside.Objects(t, read("containers.yaml")) {
		must(t, bed.Cluster.Create(ctx, object))
	}
	c.settle(t, ctx)
}

func (c *cluster) dump(t *testing.T) {
	t.Helper()
	if !t.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for node, host := range c.hosts {
		if r, err := bed.Cluster.Resource(ctx, node); err == nil {
			log, _ := bed.Exec(ctx, host, "sh", "-c", "tail -n 40 /run/quorate/log*/*"+node+"*")
			t.Logf("%s: %s %s\n%s", node, r.Status.State, r.Status.Message, log)
		}
	}
	if g, err := c.plane.Group(ctx, c.site.Group); err == nil {
		t.Log(observe.Describe(g))
	}
}

// settle waits until both nodes and the witness vote, and the page is served.
func (c *cluster) settle(t *testing.T, ctx context.Context) {
	t.Helper()
	for node := range c.hosts {
		must(t, c.plane.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, node))
	}
	must(t, observe.Wait(ctx, beside.Recovery, "all three votes count", func(ctx context.Context) (bool, string, error) {
		var q v1alpha1.QuorumConfig
		err := c.plane.Get(ctx, client.ObjectKey{Name: c.site.Group}, &q)
		return q.Status.VotesPresent == 3 && q.Status.Witness != nil && q.Status.Witness.Votes, fmt.Sprintf("%+v", q.Status), err
	}))
	must(t, c.plane.WaitOnline(ctx, beside.Recovery, c.site.Group, ""))
	c.visit(t, ctx)
}

// visit loads the page, and checks that no acknowledged visit was lost.
func (c *cluster) visit(t *testing.T, ctx context.Context) beside.Visit {
	t.Helper()
	var v beside.Visit
	must(t, observe.Wait(ctx, beside.Recovery, c.site.Group+" is served", func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, c.client, "curl", "-sS", "--max-time", "2", c.site.URL)
		return err == nil && json.Unmarshal([]byte(out), &v) == nil, fmt.Sprint(out, err), nil
	}))
	if v.Count <= c.visits {
		t.Fatalf("%s counts %d visits after %d were acknowledged", v.Host, v.Count, c.visits)
	}
	c.visits = v.Count
	return v
}

func (c *cluster) peer(node string) string {
	if name, first := strings.CutSuffix(node, "-1"); first {
		return name + "-2"
	}
	return c.site.Group + "-1"
}

func (c *cluster) failsOver(t *testing.T, ctx context.Context, from string) {
	t.Helper()
	must(t, c.plane.WaitOnline(ctx, beside.Recovery, c.site.Group, c.peer(from)))
	if v := c.visit(t, ctx); v.Host != c.peer(from) {
		t.Fatalf("%s serves the page, want %s", v.Host, c.peer(from))
	}
}

// cgroup is the directory of a container's cgroup on its host, which is also what the outer agent freezes.
func cgroup(t *testing.T, ctx context.Context, node string) string {
	t.Helper()
	r, err := bed.Cluster.Resource(ctx, node)
	must(t, err)
	return "/sys/fs/cgroup/quorate/container-" + string(r.UID)
}

// restartAgents kills the agent of the owner's host, and then the one in its container. Their successors adopt what runs.
func (c *cluster) restartAgents(t *testing.T, ctx context.Context) {
	t.Helper()
	before := c.visit(t, ctx)
	must(t, bed.KillProcess(ctx, c.hosts[before.Host], "agent"))
	eventually(t, ctx, c.hosts[before.Host], "the outer agent has adopted the containers", "grep 'Adopted the groups' /var/log/agent.log")
	// The container's first process has the same command line, and is older.
	newest := fmt.Sprintf("pgrep -n -f '^quorate-agent run .*--node %s'", before.Host)
	agent := shell(t, ctx, c.hosts[before.Host], newest)
	shell(t, ctx, c.hosts[before.Host], "kill -KILL "+agent)
	eventually(t, ctx, c.hosts[before.Host], "a new agent runs", fmt.Sprintf("test $(%s) -gt %s", newest, agent))
	c.settle(t, ctx)
	if after := c.visit(t, ctx); after.Host != before.Host || after.PID != before.PID {
		t.Errorf("the restart of an agent restarted the application: %+v, then %+v", before, after)
	}
}

// freeze freezes a container as the outer agent does, and checks that this includes the application.
func (c *cluster) freeze(t *testing.T, ctx context.Context, node string) {
	t.Helper()
	dir := cgroup(t, ctx, node)
	shell(t, ctx, c.hosts[node], "echo 1 >$1/cgroup.freeze", dir)
	eventually(t, ctx, c.hosts[node], "the application is frozen", "grep -x 'frozen 1' "+dir+"/quorate/*/cgroup.events")
}

// hangOwner freezes the owner with its loopback file mounted. The kernel could still write its cache back, so the successor must wait.
func (c *cluster) hangOwner(t *testing.T, ctx context.Context) {
	t.Helper()
	owner := c.visit(t, ctx).Host
	c.freeze(t, ctx, owner)
	must(t, observe.Wait(ctx, beside.Recovery, "the successor finds the file in use", func(ctx context.Context) (bool, string, error) {
		r, err := c.plane.Resource(ctx, c.site.Group+"-disk")
		if err != nil {
			return false, "", err
		}
		return strings.Contains(r.Status.Message, "still in use on this host"), fmt.Sprintf("%+v", r.Status), nil
	}))
	shell(t, ctx, c.hosts[owner], "! grep /srv/quorate/wiki /proc/$(head -n 1 $1/init/cgroup.procs)/mountinfo", cgroup(t, ctx, c.peer(owner)))
	c.killOwner(t, ctx, owner)
}

// preemptOwner freezes the owner with a passed-through disk mounted. The successor fences it with the reservation.
func (c *cluster) preemptOwner(t *testing.T, ctx context.Context) {
	t.Helper()
	owner := c.visit(t, ctx).Host
	c.freeze(t, ctx, owner)
	c.failsOver(t, ctx, owner)
	_, err := bed.Exec(ctx, c.hosts[owner], "sh", "-c",
		"echo late | dd conv=fsync of=/proc/$(head -n 1 "+cgroup(t, ctx, owner)+"/init/cgroup.procs)/root/srv/quorate/blog/late")
	if err == nil || !strings.Contains(err.Error(), "Input/output error") && !strings.Contains(err.Error(), "Read-only") {
		t.Errorf("a write through the old owner's mount: %v", err)
	}
	c.killOwner(t, ctx, owner)
}

// killOwner kills a container. The outer cluster restarts it, and the inner cluster sees a node that has rebooted.
func (c *cluster) killOwner(t *testing.T, ctx context.Context, node string) {
	t.Helper()
	before, err := c.plane.Node(ctx, node)
	must(t, err)
	shell(t, ctx, c.hosts[node], "echo 1 >$1/cgroup.kill", cgroup(t, ctx, node))
	must(t, observe.Wait(ctx, beside.Recovery, node+" has rebooted", func(ctx context.Context) (bool, string, error) {
		now, err := c.plane.Node(ctx, node)
		if err != nil {
			return false, "", err
		}
		was, is := before.Status.Agent, now.Status.Agent
		return is.BootID != was.BootID && is.Incarnation > was.Incarnation && now.Status.Generation > before.Status.Generation, fmt.Sprintf("%+v", is), nil
	}))
	c.settle(t, ctx)
}

// stopOwner takes the owner's container offline in the outer cluster. Its agent moves the group first.
func (c *cluster) stopOwner(t *testing.T, ctx context.Context) {
	t.Helper()
	owner := c.visit(t, ctx).Host
	setState(t, ctx, owner, v1alpha1.DesiredOffline, v1alpha1.GroupOffline)
	c.failsOver(t, ctx, owner)
	g, err := c.plane.Group(ctx, c.site.Group)
	must(t, err)
	if f := g.Status.LastFailover; f != nil && f.Epoch == g.Status.Assignment.Epoch && len(f.Proofs) > 0 {
		t.Errorf("the group failed over, and did not move: %s", observe.Describe(g))
	}
}

func setState(t *testing.T, ctx context.Context, group string, desired v1alpha1.DesiredState, state v1alpha1.GroupState) {
	t.Helper()
	g, err := bed.Cluster.Group(ctx, group)
	must(t, err)
	must(t, bed.Cluster.Patch(ctx, g, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"desiredState":%q}}`, desired))))
	must(t, bed.Cluster.WaitGroup(ctx, beside.Recovery, group, string(state), func(g *v1alpha1.ResourceGroup) bool { return g.Status.State == state }))
}

// refuseOneHost edits a container so that it would join its peer's host. The edit is refused, and the container keeps running.
func (c *cluster) refuseOneHost(t *testing.T, ctx context.Context) {
	t.Helper()
	setOwner := func(host string) {
		r, err := bed.Cluster.Resource(ctx, "blog-2")
		must(t, err)
		must(t, bed.Cluster.Patch(ctx, r, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"possibleOwners":[%q]}}`, host))))
	}
	before := shell(t, ctx, "node-b", "head -n 1 $1/init/cgroup.procs", cgroup(t, ctx, "blog-2"))
	setOwner("node-a")
	must(t, observe.Wait(ctx, beside.Recovery, "the edit is refused", func(ctx context.Context) (bool, string, error) {
		r, err := bed.Cluster.Resource(ctx, "blog-2")
		if err != nil {
			return false, "", err
		}
		accepted := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted)
		return accepted != nil && accepted.Reason == v1alpha1.ResourceReasonDiskInUse, fmt.Sprint(accepted), nil
	}))
	setOwner("node-b")
	shell(t, ctx, "node-b", "grep -x $1 $2/init/cgroup.procs", before, cgroup(t, ctx, "blog-2"))
}

// stopAll takes both containers of a host offline, the second with the group running in it.
func (c *cluster) stopAll(t *testing.T, ctx context.Context) {
	t.Helper()
	for node := range c.hosts {
		setState(t, ctx, node, v1alpha1.DesiredOffline, v1alpha1.GroupOffline)
	}
	eventually(t, ctx, c.hosts[c.site.Group+"-1"], "no loop device, mount, process or cgroup is left", fmt.Sprintf(
		`! cat /sys/block/loop*/loop/backing_file /proc/[0-9]*/mountinfo | grep -e shared-%[1]s -e /srv/quorate/%[1]s &&
! pgrep -a quorate-visits && ! ls -d /sys/fs/cgroup/quorate/container-*`, c.site.Group))
}
