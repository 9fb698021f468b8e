package recovery

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// outage is long enough to spend the default failover threshold, if the failures counted.
const outage = 15 * time.Second

var shop = beside.Shop

// scene is one subtest on the shared lab. It begins with shop online on node-a.
type scene struct {
	*e2etest.Test
}

func TestRecovery(t *testing.T) {
	e2etest.Long(t)
	bed := e2etest.Up(t, e2etest.Suite{Options: lab.Options{Name: "recovery"}, Sites: e2etest.Demo, Prepare: func(c *e2etest.Test) {
		(&scene{c}).shows("status", "demo: Healthy") // a move is refused until the agents have seen the previous repair
	}})
	for _, tc := range []struct {
		name string
		run  func(*scene)
	}{
		{"shell in the mount", shellInMount}, {"holder is reported", holderReported},
		{"late storage", lateStorage}, {"storage lost in use", storageLostInUse},
		{"host addresses lost", hostAddressesLost}, {"address in use", addressInUse},
		{"corrected spec", correctedSpec}, {"online retries", onlineRetries}, {"without API server", withoutAPIServer},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := &scene{bed.Begin(t)}
			before := s.Visited(shop)
			tc.run(s)
			s.AwaitOnline(shop.Group, "")
			if after := s.Visited(shop); after.Count <= before.Count {
				t.Errorf("the count went from %d to %d", before.Count, after.Count)
			}
			for _, f := range s.Group(shop.Group).Status.Failures {
				if f.Kind == v1alpha1.FailureResourceFailed && f.Precondition == "" {
					t.Errorf("a failure counts toward the threshold: %+v", f)
				}
			}
		})
	}
}

// shows waits until the output of a command contains the text.
func (s *scene) shows(command, text string) {
	s.Helper()
	s.Await(command+" shows "+text, func(context.Context) (bool, string, error) {
		out, _ := s.TryQuorate(command) // findings make it exit with an error
		if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			time.Sleep(time.Second)
			return false, out, nil
		}
		return true, out, nil
	})
}

func (s *scene) set(resource, op, path, value string) {
	s.Patch(s.Resource(resource), fmt.Sprintf(`[{"op":%q,"path":%q,"value":%q}]`, op, path, value))
}

// returns waits until clients are served again.
func (s *scene) returns() {
	s.Helper()
	began := time.Now()
	v := s.Visited(shop)
	s.Logf("%s serves %s after the cause is gone", v.Host, time.Since(began).Round(100*time.Millisecond))
}

func (s *scene) startHolder() (pid string) {
	return s.Host("node-a").Run("cd /srv/quorate/shop; setsid sleep 300 </dev/null >/dev/null 2>&1 & echo $!")
}

func shellInMount(s *scene) {
	pid := s.startHolder()
	s.Move(shop.Group, "node-c")
	s.Host("node-a").Run("! test -e /proc/" + pid + "/cwd")
	s.PowerCut("node-c")
	s.AwaitOnline(shop.Group, "node-a")
}

func holderReported(s *scene) {
	setPolicy := func(policy string) {
		s.set("shop-disk", "add", "/spec/loopbackDisk/mountHolders", policy)
		s.AwaitResource("shop-disk", "the agent has the edit", func(r *v1alpha1.Resource) bool {
			return r.Status.ObservedGeneration == r.Generation
		})
	}
	setPolicy("Report")
	pid := s.startHolder()
	s.Move(shop.Group, "node-c")
	s.shows("status", "process "+pid+" (sleep)")
	s.shows("validate", "process "+pid+" (sleep)")
	// With the default, the next start on the host ends the holder.
	setPolicy("Kill")
	s.Move(shop.Group, "node-a")
}

func lateStorage(s *scene) {
	s.PowerCut(s.Hosts...)
	for _, host := range s.Hosts {
		s.PowerOn(host)
		s.Must(s.DiskFail(s.Ctx, host, 0))
	}
	time.Sleep(2 * outage)
	s.shows("status", "input/output error")
	for _, host := range s.Hosts {
		s.Must(s.DiskHeal(s.Ctx, host, 0))
	}
	s.returns()
}

// storageLostInUse also crashes the application, and gives the storage back to a single host that is not the first choice.
func storageLostInUse(s *scene) {
	pid := s.Visited(shop).PID
	for _, host := range s.Hosts {
		s.Must(s.DiskFail(s.Ctx, host, 1))
	}
	s.Host("node-a").Run(fmt.Sprintf("kill -9 %d || true", pid))
	time.Sleep(outage)
	s.Must(s.DiskHeal(s.Ctx, "node-b", 1))
	s.returns()
	for _, host := range s.Hosts {
		s.Must(s.DiskHeal(s.Ctx, host, 1))
	}
}

func hostAddressesLost(s *scene) {
	for _, host := range s.Hosts {
		s.Host(host).Run("ip addr flush dev lan0 scope global")
	}
	time.Sleep(outage)
	for i, host := range s.Hosts {
		s.Host(host).Run(fmt.Sprintf("ip addr add 10.77.2.%[1]d/24 dev lan0; ip addr add fd77:2::%[1]d/64 dev lan0 nodad", 11+i))
	}
	s.returns()
}

func addressInUse(s *scene) {
	s.Host(lab.Client).Run("ip addr add " + shop.Address + "/32 dev lan0")
	s.Kubectl("quorate", "offline", shop.Group, "-n", "demo", "--yes")
	s.Kubectl("quorate", "online", shop.Group, "-n", "demo", "--yes", "--wait=false")
	s.shows("status", "AddressInUse")
	s.Host(lab.Client).Run("ip addr del " + shop.Address + "/32 dev lan0")
	s.returns()
}

const (
	commandPath = "/spec/genericApplication/command/0"
	binary      = "/opt/quorate/bin/quorate-visits"
)

func (s *scene) breakCommand(missing string) {
	s.set("shop-web", "replace", commandPath, missing)
	s.AwaitGroup(shop.Group, "given up", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.FailedSince != nil
	})
}

func correctedSpec(s *scene) {
	s.breakCommand(binary + "-typo")
	s.set("shop-web", "replace", commandPath, binary)
	s.AwaitOnline(shop.Group, "")
	owner := s.Group(shop.Group).Status.Owner
	s.Must(s.CableOut(s.Ctx, owner, "lan", true))
	s.Served(shop, owner)
	s.Must(s.CableOut(s.Ctx, owner, "lan", false))
}

func onlineRetries(s *scene) {
	s.breakCommand("/srv/installed-late")
	s.shows("status", "kubectl quorate online shop -n demo")
	for _, host := range s.Hosts {
		s.Host(host).Run("ln -s " + binary + " /srv/installed-late")
	}
	s.Kubectl("quorate", "online", "shop", "-n", "demo", "--timeout", beside.Recovery.String())
}

func withoutAPIServer(s *scene) {
	s.Must(s.Cluster.SetAutonomy(s.Ctx, "demo", v1alpha1.AutonomyEnabled))
	s.Move(shop.Group, "node-c") // the agents see the new setting in the meantime
	s.Move(shop.Group, "node-a")
	s.Must(s.StopAPI(s.Ctx))
	storageLostInUse(s)
	s.Must(s.StartAPI(s.Ctx))
	s.AwaitOnline(shop.Group, "node-b")
}
