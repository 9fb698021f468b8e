package ocf

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/internal/e2etest"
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
	*e2etest.Test
	writer *writer
}

// newScene starts three hosts with local disks, and a cluster without groups.
func newScene(t *testing.T, svc service) *scene {
	t.Helper()
	bed := e2etest.Up(t, e2etest.Suite{
		Options: lab.Options{Name: "ocf", LocalDiskSize: 2 << 30}, Timeout: time.Hour, Patience: recovery,
		SampleFiles: []string{"demo/00-cluster.yaml", "demo/10-nodes.yaml"},
	})
	s := &scene{service: svc, Test: bed.Begin(t)}
	s.OnFailure(logAgents)
	return s
}

func (s *scene) step(name string) { s.Helper(); s.Log(time.Now().Format(time.TimeOnly), name) }

// apply creates the sample with a kind of failover.
func (s *scene) apply(failover v1alpha1.OCFFailover) {
	s.Helper()
	raw := s.ReadFile(filepath.Join(samples, s.sample))
	text := strings.ReplaceAll(raw, "failover: TrustScores", "failover: "+string(failover))
	s.Apply(strings.ReplaceAll(text, binInSample, ledger.Programs(s.Test)))
}

func (s *scene) kubectl(args ...string) {
	s.Helper()
	s.Kubectl(append(args, "-n", "demo")...)
}

const printLog = "cat /run/quorate/logs/*-db*"

func logAgents(c *e2etest.Test) {
	for _, host := range hosts {
		agent, _ := exec.CommandContext(c.Ctx, "grep", "-E", `"logger":"(instances|monitor|groups)"`, c.LogFile(host, "agent")).Output()
		output, _ := c.Host(host).Try(printLog + " | tail -n 40; cat /run/quorate/ocf-clones/*/attributes.json")
		c.Logf("agent of %s:\n%s\nOCF agent:\n%s", host, agent[max(0, len(agent)-6000):], output)
	}
}

// wait waits until the group and its instances are as wanted.
func (s *scene) wait(what string, ok func(*v1alpha1.ResourceGroup, map[string]v1alpha1.InstanceStatus) bool) {
	s.Helper()
	s.Await(what, func(ctx context.Context) (bool, string, error) {
		g, err := s.Cluster.Group(ctx, s.group)
		if err != nil {
			return false, "", err
		}
		r, err := s.Cluster.Resource(ctx, s.resource())
		if err != nil {
			return false, "", err
		}
		instances := map[string]v1alpha1.InstanceStatus{}
		for _, i := range r.Status.Instances {
			instances[i.Node] = i.InstanceStatus
		}
		return ok(g, instances), fmt.Sprintf("%s; %+v", observe.Describe(g), instances), nil
	})
}

func (s *scene) instance(host, what string, ok func(v1alpha1.InstanceStatus) bool) {
	s.Helper()
	s.wait(host+" is "+what, func(_ *v1alpha1.ResourceGroup, all map[string]v1alpha1.InstanceStatus) bool { return ok(all[host]) })
}

// settle waits until one of the hosts is the primary and the others are in sync, and returns the primary.
func (s *scene) settle(up ...string) (primary string) {
	s.Helper()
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
	s.Helper()
	primary = s.settle(up...)
	if want != "" && primary != want {
		s.Fatalf("%s is the primary, want %s", primary, want)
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

// restartAgents kills each host's agent in turn, and requires that no write fails and no server restarts.
func (s *scene) restartAgents(primary string) {
	s.Helper()
	servers := func() (pids []string) {
		for _, host := range hosts {
			pids = append(pids, s.Host(host).Run("pgrep -o -x "+s.process))
		}
		return pids
	}
	before, failures := servers(), s.writer.failures()
	for _, host := range hosts {
		s.Must(s.KillProcess(s.Ctx, host, "agent"))
		s.verify(primary, hosts...)
	}
	if after := servers(); !slices.Equal(before, after) {
		s.Errorf("the servers had the process ids %v, and now have %v", before, after)
	}
	if now := s.writer.failures(); len(now) != len(failures) {
		s.Errorf("writes failed while agents restarted: %v", now[len(failures):])
	}
}
