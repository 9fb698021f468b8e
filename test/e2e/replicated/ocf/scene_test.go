package ocf

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	samples  = "../../../../config/samples"
	recovery = 2 * time.Minute
	// steady is how long settle must see a healthy state, because the API may still show the state before a fault.
	steady = 2 * time.Second
)

var hosts = []string{"node-a", "node-b", "node-c"}

func others(host string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(h string) bool { return h == host })
}

func address(host string) string { return fmt.Sprintf("10.77.2.%d", 11+slices.Index(hosts, host)) }

// service is a sample with its client.
type service struct {
	sample, group, virtualIP string
	// process is the name of the server's processes.
	process string
	connect func(ctx context.Context, l *lab.Lab, address string) (session, error)
}

func (s *service) resource() string { return s.group + "-db" }

// scene is one test's lab. Its methods fail the test on any error.
type scene struct {
	service
	t       *testing.T
	ctx     context.Context
	lab     *lab.Lab
	cluster *observe.Cluster
	writer  *writer
}

// begin starts three hosts with local disks, and a cluster without groups.
func begin(t *testing.T, svc service) *scene {
	t.Helper()
	need.Test(t, need.Cluster)
	l, err := lab.Up(t.Context(), lab.Options{Name: fmt.Sprintf("ocf-%d", os.Getpid()), LocalDiskSize: 2 << 30}, nil)
	beside.Must(t, err)
	t.Cleanup(func() {
		var code int
		if beside.TakeDown(l, &code); code != 0 {
			t.Error("the lab did not stop")
		}
	})
	s := &scene{service: svc, t: t, ctx: t.Context(), lab: l}
	s.cluster, err = observe.New(l.Kubeconfig(), "demo")
	s.must(err)
	t.Cleanup(s.dumpIfFailed)
	s.kubectl("apply", "-f", samples+"/demo/00-cluster.yaml", "-f", samples+"/demo/10-nodes.yaml")
	s.must(s.cluster.WaitNodes(s.ctx, recovery, v1alpha1.NodeUp, hosts...))
	beside.Audit(t, l)
	return s
}

func (s *scene) must(err error) {
	s.t.Helper()
	beside.Must(s.t, err)
}

func (s *scene) step(name string) { s.t.Helper(); s.t.Log(time.Now().Format(time.TimeOnly), name) }

// apply creates the sample with a kind of failover.
func (s *scene) apply(failover v1alpha1.OCFFailover) {
	s.t.Helper()
	raw, err := os.ReadFile(filepath.Join(samples, s.sample))
	s.must(err)
	text := strings.ReplaceAll(string(raw), "failover: TrustScores", "failover: "+string(failover))
	for _, object := range beside.Objects(s.t, strings.ReplaceAll(text, binInSample, postgresBin(s.t))) {
		s.must(s.cluster.Create(s.ctx, object))
	}
}

func (s *scene) tryKubectl(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(lab.ControlPlaneDir(), "kubectl"), append(args, "-n", "demo")...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+s.lab.Kubeconfig(), "PATH="+os.Getenv("QUORATE_BIN")+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s *scene) kubectl(args ...string) {
	s.t.Helper()
	if out, err := s.tryKubectl(s.ctx, args...); err != nil {
		s.t.Fatalf("kubectl %q: %v\n%s", args, err, out)
	}
}

func (s *scene) shell(host, script string) string {
	s.t.Helper()
	out, err := s.lab.Exec(s.ctx, host, "sh", "-ec", script)
	s.must(err)
	return strings.TrimSpace(out)
}

const printLog = "cat /run/quorate/logs/*-db*"

func (s *scene) dumpIfFailed() {
	if !s.t.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	status, _ := s.tryKubectl(ctx, "quorate", "status")
	s.t.Logf("status:\n%s", status)
	for _, host := range hosts {
		agent, _ := exec.CommandContext(ctx, "grep", "-E", `"logger":"(instances|monitor|groups)"`, s.lab.LogFile(host, "agent")).Output()
		output, _ := s.lab.Exec(ctx, host, "sh", "-c", printLog+" | tail -n 40; cat /run/quorate/ocf-clones/*/attributes.json")
		s.t.Logf("agent of %s:\n%s\nOCF agent:\n%s", host, agent[max(0, len(agent)-6000):], output)
	}
}

// wait waits until the group and its instances are as wanted.
func (s *scene) wait(what string, ok func(*v1alpha1.ResourceGroup, map[string]v1alpha1.InstanceStatus) bool) {
	s.t.Helper()
	s.must(observe.Wait(s.ctx, recovery, what, func(ctx context.Context) (bool, string, error) {
		g, err := s.cluster.Group(ctx, s.group)
		if err != nil {
			return false, "", err
		}
		r, err := s.cluster.Resource(ctx, s.resource())
		if err != nil {
			return false, "", err
		}
		instances := map[string]v1alpha1.InstanceStatus{}
		for _, i := range r.Status.Instances {
			instances[i.Node] = i.InstanceStatus
		}
		return ok(g, instances), fmt.Sprintf("%s; %+v", observe.Describe(g), instances), nil
	}))
}

func (s *scene) instance(host, what string, ok func(v1alpha1.InstanceStatus) bool) {
	s.t.Helper()
	s.wait(host+" is "+what, func(_ *v1alpha1.ResourceGroup, all map[string]v1alpha1.InstanceStatus) bool { return ok(all[host]) })
}

// settle waits until one of the hosts is the primary and the others are in sync, and returns the primary.
func (s *scene) settle(up ...string) (primary string) {
	s.t.Helper()
	unsettled := time.Now()
	s.wait(fmt.Sprint(up, " are in sync"), func(g *v1alpha1.ResourceGroup, all map[string]v1alpha1.InstanceStatus) bool {
		primary = g.Status.Owner
		if g.Status.State != v1alpha1.GroupOnline || !slices.Contains(up, primary) || slices.ContainsFunc(up, func(host string) bool {
			i := all[host]
			return !i.Fit || !i.InSync || i.Primary != primary || (i.Role == v1alpha1.RolePrimary) != (host == primary)
		}) {
			unsettled = time.Now()
		}
		return time.Since(unsettled) > steady
	})
	return primary
}

// verify checks through clients that the primary takes writes, that each host has every acknowledged write, and that the other
// hosts refuse writes. With want it also checks which host is the primary.
func (s *scene) verify(want string, up ...string) (primary string) {
	s.t.Helper()
	primary = s.settle(up...)
	if want != "" && primary != want {
		s.t.Fatalf("%s is the primary, want %s", primary, want)
	}
	if s.writer == nil {
		s.writer = startWriter(s)
	}
	s.writer.awaitWrites(primary)
	s.replicated(up...)
	for _, host := range up {
		if host != primary {
			s.readOnly(host)
		}
	}
	return primary
}

func (s *scene) powerCut(host string) {
	s.t.Helper()
	_, err := s.lab.Kill(s.ctx, host)
	s.must(err)
}

// restartAgents kills each host's agent in turn, and requires that no write fails and no server restarts.
func (s *scene) restartAgents(primary string) {
	s.t.Helper()
	servers := func() (pids []string) {
		for _, host := range hosts {
			pids = append(pids, s.shell(host, "pgrep -o -x "+s.process))
		}
		return pids
	}
	before, failures := servers(), s.writer.failures()
	for _, host := range hosts {
		s.must(s.lab.KillProcess(s.ctx, host, "agent"))
		s.verify(primary, hosts...)
	}
	if after := servers(); !slices.Equal(before, after) {
		s.t.Errorf("the servers had the process ids %v, and now have %v", before, after)
	}
	if now := s.writer.failures(); len(now) != len(failures) {
		s.t.Errorf("writes failed while agents restarted: %v", now[len(failures):])
	}
}
