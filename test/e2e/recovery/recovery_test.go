package recovery

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// outage is long enough to spend the default failover threshold, if the failures counted.
const outage = 15 * time.Second

var (
	must = beside.Must
	shop = beside.Shop
)

// scene is one subtest on the shared lab. It begins with shop online on node-a.
type scene struct {
	*beside.Bed
	t   *testing.T
	ctx context.Context
}

func TestRecovery(t *testing.T) {
	need.Test(t, need.Cluster)
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	bed, err := beside.NewBed(t.Context(), lab.Options{Name: "recovery"}, "../../../config/samples/demo")
	if bed != nil {
		t.Cleanup(func() { must(t, bed.Down(context.Background())) })
	}
	must(t, err)
	for _, c := range []struct {
		name string
		run  func(*scene)
	}{
		{"shell in the mount", shellInMount}, {"holder is reported", holderReported},
		{"late storage", lateStorage}, {"storage lost in use", storageLostInUse},
		{"host addresses lost", hostAddressesLost}, {"address in use", addressInUse},
		{"corrected spec", correctedSpec}, {"online retries", onlineRetries}, {"without API server", withoutAPIServer},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := &scene{Bed: bed, t: t, ctx: bed.Begin(t, shop)}
			must(t, bed.Cluster.Forgive(s.ctx, beside.Recovery, bed.Hosts...))
			s.shows("status", "demo: Healthy") // a move is refused until the agents have seen the previous repair
			must(t, bed.Home(s.ctx, shop, beside.News))
			before := bed.Visited(t, s.ctx, shop)
			c.run(s)
			must(t, bed.Cluster.WaitOnline(s.ctx, beside.Recovery, shop.Group, ""))
			if after := bed.Visited(t, s.ctx, shop); after.Count <= before.Count {
				t.Errorf("the count went from %d to %d", before.Count, after.Count)
			}
			for _, f := range s.group().Status.Failures {
				if f.Kind == v1alpha1.FailureResourceFailed && f.Precondition == "" {
					t.Errorf("a failure counts toward the threshold: %+v", f)
				}
			}
		})
	}
}

func (s *scene) group() *v1alpha1.ResourceGroup {
	g, err := s.Cluster.Group(s.ctx, shop.Group)
	must(s.t, err)
	return g
}

func (s *scene) sh(host, script string) string {
	s.t.Helper()
	out, err := s.Exec(s.ctx, host, "sh", "-c", script)
	must(s.t, err)
	return strings.TrimSpace(out)
}

func (s *scene) cli(args ...string) (string, error) {
	cmd := exec.CommandContext(s.ctx, filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+s.Kubeconfig())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// shows waits until the output of a command contains the text.
func (s *scene) shows(command, text string) {
	s.t.Helper()
	must(s.t, observe.Wait(s.ctx, beside.Recovery, command+" shows "+text, func(context.Context) (bool, string, error) {
		out, _ := s.cli(command) // findings make it exit with an error
		if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			time.Sleep(time.Second)
			return false, out, nil
		}
		return true, out, nil
	}))
}

func (s *scene) set(resource, op, path, value string) {
	r, err := s.Cluster.Resource(s.ctx, resource)
	must(s.t, err)
	patch := fmt.Appendf(nil, `[{"op":%q,"path":%q,"value":%q}]`, op, path, value)
	must(s.t, s.Cluster.Patch(s.ctx, r, client.RawPatch(types.JSONPatchType, patch)))
}

func (s *scene) move(host string) {
	s.t.Helper()
	must(s.t, s.Cluster.Move(s.ctx, beside.Recovery, shop.Group, host))
}

// returns waits until clients are served again.
func (s *scene) returns() {
	s.t.Helper()
	began := time.Now()
	v := s.Visited(s.t, s.ctx, shop)
	s.t.Logf("%s serves %s after the cause is gone", v.Host, time.Since(began).Round(100*time.Millisecond))
}

func (s *scene) startHolder() (pid string) {
	return s.sh("node-a", "cd /srv/quorate/shop; setsid sleep 300 </dev/null >/dev/null 2>&1 & echo $!")
}

func shellInMount(s *scene) {
	pid := s.startHolder()
	s.move("node-c")
	s.sh("node-a", "! test -e /proc/"+pid+"/cwd")
	_, err := s.Kill(s.ctx, "node-c")
	must(s.t, err)
	must(s.t, s.Cluster.WaitOnline(s.ctx, beside.Recovery, shop.Group, "node-a"))
}

func holderReported(s *scene) {
	setPolicy := func(policy string) {
		s.set("shop-disk", "add", "/spec/loopbackDisk/mountHolders", policy)
		must(s.t, observe.Wait(s.ctx, beside.Recovery, "the agent has the edit", func(ctx context.Context) (bool, string, error) {
			r, err := s.Cluster.Resource(ctx, "shop-disk")
			return err == nil && r.Status.ObservedGeneration == r.Generation, "", err
		}))
	}
	setPolicy("Report")
	pid := s.startHolder()
	s.move("node-c")
	s.shows("status", "process "+pid+" (sleep)")
	s.shows("validate", "process "+pid+" (sleep)")
	// With the default, the next start on the host ends the holder.
	setPolicy("Kill")
	s.move("node-a")
}

func lateStorage(s *scene) {
	for _, host := range s.Hosts {
		_, err := s.Kill(s.ctx, host)
		must(s.t, err)
	}
	for _, host := range s.Hosts {
		must(s.t, s.Start(s.ctx, host))
		must(s.t, s.DiskFail(s.ctx, host, 0))
	}
	time.Sleep(2 * outage)
	s.shows("status", "input/output error")
	for _, host := range s.Hosts {
		must(s.t, s.DiskHeal(s.ctx, host, 0))
	}
	s.returns()
}

// storageLostInUse also crashes the application, and gives the storage back to a single host that is not the first choice.
func storageLostInUse(s *scene) {
	pid := s.Visited(s.t, s.ctx, shop).PID
	for _, host := range s.Hosts {
		must(s.t, s.DiskFail(s.ctx, host, 1))
	}
	s.sh("node-a", fmt.Sprintf("kill -9 %d || true", pid))
	time.Sleep(outage)
	must(s.t, s.DiskHeal(s.ctx, "node-b", 1))
	s.returns()
	for _, host := range s.Hosts {
		must(s.t, s.DiskHeal(s.ctx, host, 1))
	}
}

func hostAddressesLost(s *scene) {
	for _, host := range s.Hosts {
		s.sh(host, "ip addr flush dev lan0 scope global")
	}
	time.Sleep(outage)
	for i, host := range s.Hosts {
		s.sh(host, fmt.Sprintf("ip addr add 10.77.2.%[1]d/24 dev lan0; ip addr add fd77:2::%[1]d/64 dev lan0 nodad", 11+i))
	}
	s.returns()
}

func addressInUse(s *scene) {
	s.sh(lab.Client, "ip addr add "+shop.Address+"/32 dev lan0")
	must(s.t, s.Cluster.Annotate(s.ctx, shop.Group, v1alpha1.MoveToAnnotation, "node-c"))
	s.shows("status", "AddressInUse")
	s.sh(lab.Client, "ip addr del "+shop.Address+"/32 dev lan0")
	s.returns()
}

const (
	commandPath = "/spec/genericApplication/command/0"
	binary      = "/opt/quorate/bin/quorate-visits"
)

func (s *scene) breakCommand(missing string) {
	s.set("shop-web", "replace", commandPath, missing)
	must(s.t, s.Cluster.WaitGroup(s.ctx, beside.Recovery, shop.Group, "given up", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.FailedSince != nil
	}))
}

func correctedSpec(s *scene) {
	s.breakCommand(binary + "-typo")
	s.set("shop-web", "replace", commandPath, binary)
	must(s.t, s.Cluster.WaitOnline(s.ctx, beside.Recovery, shop.Group, ""))
	owner := s.group().Status.Owner
	must(s.t, s.CableOut(s.ctx, owner, "lan", true))
	s.Served(s.t, s.ctx, shop, owner)
	must(s.t, s.CableOut(s.ctx, owner, "lan", false))
}

func onlineRetries(s *scene) {
	s.breakCommand("/srv/installed-late")
	s.shows("status", "kubectl quorate online shop -n demo")
	for _, host := range s.Hosts {
		s.sh(host, "ln -s "+binary+" /srv/installed-late")
	}
	if out, err := s.cli("online", "shop", "-n", "demo", "--timeout", beside.Recovery.String()); err != nil {
		s.t.Errorf("online: %v\n%s", err, out)
	}
}

func withoutAPIServer(s *scene) {
	must(s.t, s.Cluster.SetAutonomy(s.ctx, "demo", v1alpha1.AutonomyEnabled))
	s.move("node-c") // the agents see the new setting in the meantime
	s.move("node-a")
	must(s.t, s.StopAPI(s.ctx))
	storageLostInUse(s)
	must(s.t, s.StartAPI(s.ctx))
	must(s.t, s.Cluster.WaitOnline(s.ctx, beside.Recovery, shop.Group, "node-b"))
}
