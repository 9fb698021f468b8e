package shutdown

import (
	"context"
	_ "embed"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	nodeA, nodeB = "node-a", "node-b"
	ledgerLog    = "/srv/quorate/ledger/log"
	// oneMove is the ledger's log after one orderly stop and one start.
	oneMove = "app-stop unit-stop unit-start app-start"
)

var (
	//go:embed testdata/ledger.yaml
	ledgerManifests string
	//go:embed testdata/ledger.sh
	ledgerInstall string
)

// scene is a test on a lab.
type scene struct {
	*e2etest.Test
}

func newScene(t *testing.T, o lab.Options) *scene {
	t.Helper()
	e2etest.Long(t)
	o.Name, o.Hosts, o.Systemd = "shutdown", 2, true
	samples, err := filepath.Abs("testdata/cluster")
	beside.Must(t, err)
	s := &scene{e2etest.Up(t, e2etest.Suite{Options: o, Samples: samples, Timeout: time.Hour}).Begin(t)}
	s.RunOnAll(ledgerInstall)
	s.Apply(ledgerManifests)
	return s
}

// run runs a subtest that begins with the ledger on owner. Afterwards the cluster must become healthy by itself, the ledger's log must
// read wantLog, and no exit may count toward quarantine.
func (s *scene) run(name, owner, wantLog string, test func(*scene)) {
	passed := s.Step(name, func(c *e2etest.Test) {
		var cancel context.CancelFunc
		c.Ctx, cancel = context.WithTimeout(c.Ctx, 3*time.Minute)
		defer cancel()
		s := &scene{c}
		s.Must(s.Home(s.Ctx, beside.Shop, beside.News, beside.Site{Group: "ledger", Home: owner}))
		s.logOnceStarted()
		s.Host(owner).Run("rm -f /var/tmp/ledger-stopping; echo app-start >" + ledgerLog)
		test(s)
		s.Await("both agents are in one view", func(ctx context.Context) (bool, string, error) {
			a, errA := observe.AgentStatus(ctx, s, nodeA)
			b, errB := observe.AgentStatus(ctx, s, nodeB)
			return errA == nil && errB == nil && a.Acting && b.Acting && a.View == b.View, "", nil
		})
		if got := strings.TrimSpace(strings.TrimPrefix(s.logOnceStarted(), "app-start")); got != wantLog {
			s.Errorf("the ledger logged %q, want %q", got, wantLog)
		}
		s.Must(s.Home(s.Ctx, beside.Shop, beside.News))
		for _, host := range s.Hosts {
			n := s.Node(host)
			if len(n.Status.UngracefulExits) > 0 {
				s.Errorf("%s has exits that count toward quarantine: %v", host, n.Status.UngracefulExits)
			}
		}
	})
	if !passed {
		s.FailNow()
	}
}

// logOnceStarted returns the ledger's log as soon as its application runs on some host.
func (s *scene) logOnceStarted() (log string) {
	s.Helper()
	s.Await("the ledger runs", func(ctx context.Context) (bool, string, error) {
		for _, host := range s.Hosts {
			if out, err := s.Exec(ctx, host, "cat", ledgerLog); err == nil {
				log = strings.Join(strings.Fields(out), " ")
			}
		}
		return strings.HasSuffix(log, "app-start"), log, nil
	})
	return log
}

// movesTo checks that event moves the ledger to the survivor as a drain does, and that the survivor never loses quorum.
func (s *scene) movesTo(survivor string, event func()) {
	s.Helper()
	s.keepsQuorum(survivor, event)
	s.AwaitOnline("ledger", survivor)
	g := s.Group("ledger")
	if g.Status.Assignment.Reason != "Drain" {
		s.Errorf("the move was not planned: %s", observe.Describe(g))
	}
}

func (s *scene) keepsQuorum(survivor string, event func()) {
	s.Helper()
	before := s.Agent(survivor)
	event()
	time.Sleep(2 * time.Second) // longer than the lease
	after := s.Agent(survivor)
	if after.Generation != before.Generation {
		s.Errorf("%s lost quorum: generation %d became %d", survivor, before.Generation, after.Generation)
	}
}

func (s *scene) patchSpec(c client.Client, object client.Object, name, spec string) {
	s.Helper()
	object.SetName(name)
	s.Must(c.Patch(s.Ctx, object, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))))
}

func (s *scene) patchCluster(spec string) {
	s.Helper()
	s.patchSpec(s.Cluster, &v1alpha1.Cluster{}, "demo", spec)
}
