package shutdown

import (
	"context"
	_ "embed"
	"os"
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
	*beside.Bed
	t *testing.T
}

func newScene(t *testing.T, o lab.Options) *scene {
	t.Helper()
	need.Test(t, need.Cluster)
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	o.Name, o.Hosts, o.Systemd = "shutdown", 2, true
	bed, err := beside.NewBed(t.Context(), o, "testdata/cluster")
	if bed != nil {
		t.Cleanup(func() {
			code := 0
			if beside.TakeDown(bed.Lab, &code); code != 0 {
				t.Error("the lab was not taken down")
			}
		})
	}
	s := &scene{bed, t}
	s.must(err)
	for _, host := range s.Hosts {
		s.sh(host, ledgerInstall)
	}
	for _, object := range beside.Objects(t, ledgerManifests) {
		s.must(s.Cluster.Create(t.Context(), object))
	}
	return s
}

// run runs a subtest that begins with the ledger on owner. Afterwards the cluster must become healthy by itself, the ledger's log must
// read wantLog, and no exit may count toward quarantine.
func (s *scene) run(name, owner, wantLog string, test func(context.Context, *scene)) {
	passed := s.t.Run(name, func(t *testing.T) {
		s := &scene{s.Bed, t}
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		s.must(s.Home(ctx, beside.Shop, beside.News, beside.Site{Group: "ledger", Home: owner}))
		s.logOnceStarted(ctx)
		s.sh(owner, "rm -f /var/tmp/ledger-stopping; echo app-start >"+ledgerLog)
		test(ctx, s)
		s.wait(ctx, "both agents are in one view", func(ctx context.Context) (bool, string, error) {
			a, errA := observe.AgentStatus(ctx, s, nodeA)
			b, errB := observe.AgentStatus(ctx, s, nodeB)
			return errA == nil && errB == nil && a.Acting && b.Acting && a.View == b.View, "", nil
		})
		if got := strings.TrimSpace(strings.TrimPrefix(s.logOnceStarted(ctx), "app-start")); got != wantLog {
			t.Errorf("the ledger logged %q, want %q", got, wantLog)
		}
		s.must(s.Home(ctx, beside.Shop, beside.News))
		for _, host := range s.Hosts {
			n, err := s.Cluster.Node(ctx, host)
			if s.must(err); len(n.Status.UngracefulExits) > 0 {
				t.Errorf("%s has exits that count toward quarantine: %v", host, n.Status.UngracefulExits)
			}
		}
	})
	if !passed {
		s.t.FailNow()
	}
}

// logOnceStarted returns the ledger's log as soon as its application runs on some host.
func (s *scene) logOnceStarted(ctx context.Context) (log string) {
	s.t.Helper()
	s.wait(ctx, "the ledger runs", func(ctx context.Context) (bool, string, error) {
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
func (s *scene) movesTo(ctx context.Context, survivor string, event func()) {
	s.t.Helper()
	s.keepsQuorum(ctx, survivor, event)
	s.must(s.Cluster.WaitOnline(ctx, beside.Recovery, "ledger", survivor))
	g, err := s.Cluster.Group(ctx, "ledger")
	if s.must(err); g.Status.Assignment.Reason != "Drain" {
		s.t.Errorf("the move was not planned: %s", observe.Describe(g))
	}
}

func (s *scene) keepsQuorum(ctx context.Context, survivor string, event func()) {
	s.t.Helper()
	before, err := observe.AgentStatus(ctx, s, survivor)
	s.must(err)
	event()
	time.Sleep(2 * time.Second) // longer than the lease
	after, err := observe.AgentStatus(ctx, s, survivor)
	if s.must(err); after.Generation != before.Generation {
		s.t.Errorf("%s lost quorum: generation %d became %d", survivor, before.Generation, after.Generation)
	}
}

func (s *scene) patchSpec(c client.Client, object client.Object, name, spec string) {
	s.t.Helper()
	object.SetName(name)
	s.must(c.Patch(s.t.Context(), object, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))))
}

func (s *scene) patchCluster(spec string) {
	s.t.Helper()
	s.patchSpec(s.Cluster, &v1alpha1.Cluster{}, "demo", spec)
}

func (s *scene) sh(host, script string) {
	s.t.Helper()
	if out, err := s.Exec(s.t.Context(), host, "sh", "-ec", script); err != nil {
		s.t.Fatalf("%s on %s: %v\n%s", script, host, err, out)
	}
}

func (s *scene) wait(ctx context.Context, what string, done func(context.Context) (bool, string, error)) {
	s.t.Helper()
	s.must(observe.Wait(ctx, beside.Recovery, what, done))
}

func (s *scene) must(err error) {
	s.t.Helper()
	beside.Must(s.t, err)
}
