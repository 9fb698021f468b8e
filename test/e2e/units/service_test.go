package units

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// service is a packaged server. Its group and its GenericService have the same name.
type service struct {
	name, unit, process, config string
	// packages are patterns for the package files that the stock host keeps.
	packages string
	// request is a script that succeeds if the server answers at the group's address.
	request string
}

func (s *service) standby(c *e2etest.Test) string { return c.Others(c.Owner(s.name))[0] }

// awaitServed waits until the owner serves, and the standby neither runs the server nor could.
func (s *service) awaitServed(c *e2etest.Test) {
	c.Helper()
	c.Host("node-a").Eventually(s.request)
	c.AwaitOnline(s.name, "")
	c.Host(s.standby(c)).Eventually(`systemctl show -P DropInPaths "$1" | grep -q quorate-guard; ! pgrep -x "$2"`, s.unit, s.process)
}

func (s *service) awaitProblem(c *e2etest.Test, node, reason string) {
	c.Helper()
	c.Await(node+" reports "+reason, func(ctx context.Context) (bool, string, error) {
		n, err := c.Cluster.Node(ctx, node)
		if err != nil {
			return false, "", err
		}
		problems := n.Status.Agent.Problems
		reported := slices.ContainsFunc(problems, func(p v1alpha1.AgentProblem) bool { return p.Reason == reason && strings.Contains(p.Object, s.name) })
		return reported && meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.ConditionReady), fmt.Sprint(problems, n.Status.Conditions), nil
	})
}

// inPlace runs a step that must cost the given number of the resource's restarts, leave the group on its owner, and never start
// the unit on the standby.
func (s *service) inPlace(c *e2etest.Test, name string, restarts int32, act func(c *e2etest.Test, owner, standby string)) {
	c.Step(name, func(c *e2etest.Test) {
		owner, standby, before := c.Owner(s.name), s.standby(c), c.Resource(s.name).Status
		since := fmt.Sprintf("@%.3f", float64(time.Now().UnixMilli())/1000)
		act(c, owner, standby)
		c.AwaitResource(s.name, "has restarted", func(r *v1alpha1.Resource) bool { return r.Status.Restarts >= before.Restarts+restarts })
		s.awaitServed(c)
		time.Sleep(2 * time.Second) // for a failure that is still on its way to the status
		after := c.Resource(s.name).Status
		if after.Node != owner || after.Epoch != before.Epoch || after.Restarts != before.Restarts+restarts || after.State != v1alpha1.ResourceOnline {
			c.Errorf("it was on %s with %d restarts, and is now %s on %s with %d: %s", owner, before.Restarts, after.State, after.Node, after.Restarts, after.Message)
		}
		if journal := c.Host(standby).Run(`journalctl --sync; journalctl -q -o cat -u "$1" --since "$2"`, s.unit, since); strings.Contains(journal, "Starting ") {
			c.Errorf("the standby started the unit:\n%s", journal)
		}
	})
}

func (s *service) reinstall(c *e2etest.Test, owner, standby string) {
	script := "cd /var/cache/quorate-debs; DEBIAN_FRONTEND=noninteractive dpkg -i " + s.packages + " 2>&1"
	c.Host(standby).Run(script)
	before := s.mainPID(c, owner)
	c.Host(owner).Run(script)
	if s.mainPID(c, owner) == before {
		c.Error("the package's scripts did not restart the server")
	}
}

func (s *service) mainPID(c *e2etest.Test, host string) string {
	return c.Host(host).Run(`systemctl show -P MainPID "$1"`, s.unit)
}

// survivesAdministration runs steps that need no Quorate command.
func (s *service) survivesAdministration(c *e2etest.Test) {
	s.inPlace(c, "reinstallation", 0, s.reinstall)
	s.inPlace(c, "restart by hand", 0, func(c *e2etest.Test, owner, _ string) {
		c.Host(owner).Run(`for i in 1 2; do systemctl restart "$1"; systemctl reload "$1"; done`, s.unit)
	})
	s.inPlace(c, "start by hand on the standby", 0, func(c *e2etest.Test, _, standby string) {
		c.Host(standby).Run(`systemctl start "$1"; systemctl status "$1" | grep quorate-runs-it-on-this-node`, s.unit)
	})
	s.inPlace(c, "crash of an enabled unit", 1, func(c *e2etest.Test, owner, _ string) {
		c.RunOnAll(`systemctl enable "$1"`, s.unit)
		c.Host(owner).Run(`systemctl kill --signal=KILL "$1"`, s.unit)
	})
	s.inPlace(c, "reboot of the standby", 0, func(c *e2etest.Test, _, standby string) {
		c.Must(c.Reboot(c.Ctx, standby))
		c.Host(standby).Eventually(`systemctl is-active multi-user.target; systemctl status "$1" | grep quorate-runs-it-on-this-node`, s.unit)
		c.AwaitNodes(v1alpha1.NodeUp, standby)
	})
	s.inPlace(c, "freeze", 1, func(c *e2etest.Test, owner, _ string) {
		c.Host(owner).Run(`systemctl kill --signal=STOP "$1"`, s.unit)
	})
	c.Step("broken and repaired configuration", s.brokenConfiguration)
}

func (s *service) brokenConfiguration(c *e2etest.Test) {
	c.RunOnAll(`echo 'bogus_directive on;' >>"$1"`, s.config)
	if _, err := c.Host(c.Owner(s.name)).Try(`systemctl restart "$1"`, s.unit); err == nil {
		c.Fatal("the unit starts with a broken configuration")
	}
	c.AwaitGroup(s.name, "has used up its failovers", func(g *v1alpha1.ResourceGroup) bool {
		ready := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady)
		return ready != nil && ready.Reason == "FailoverThresholdExceeded"
	})
	c.RunOnAll(`sed -i /bogus_directive/d "$1"`, s.config)
	s.awaitServed(c)
}

func (s *service) maintenance(c *e2etest.Test) {
	standby := s.standby(c)
	c.Patch(c.Node(standby), `{"spec": {"maintenance": true}}`)
	c.Host(standby).Eventually(`systemctl start "$1"; systemctl is-active "$1"`, s.unit)
	s.awaitProblem(c, standby, v1alpha1.ProblemStrayCopy)
	c.Host(standby).Run(`systemctl is-active "$1"`, s.unit)
	c.Patch(c.Node(standby), `{"spec": {"maintenance": false}}`)
	s.awaitProblem(c, standby, v1alpha1.ProblemStrayCopyStopped)
	s.awaitServed(c)
}

func (s *service) deletion(c *e2etest.Test) {
	c.Kubectl("delete", "resources.quorate.io", "-n", "demo", s.name)
	for _, host := range c.Hosts {
		c.Host(host).Eventually(`test -z "$(systemctl show -P DropInPaths "$1")"`, s.unit)
		c.Host(host).Run(`systemctl start "$1"; systemctl is-active "$1"; systemctl disable --now "$1"`, s.unit)
	}
}
