package roll

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/snapshot"
)

const first, second, third = "node-01", "node-02", "node-03"

// scene is a fake cluster of three nodes, with one group on the first.
type scene struct {
	*testing.T
	*snapshot.Objects
	// events are changes that take effect at a later request.
	events              []event
	apiDown, groupStuck bool
	// command is what the operator's command does.
	command func(*v1alpha1.Node) error
	ran     []string
}

type event struct {
	at     time.Time
	change func()
}

func newScene(t *testing.T) *scene {
	s := &scene{T: t, Objects: decisiontest.Large(3, 1), command: func(*v1alpha1.Node) error { return nil }}
	ready := []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}}
	s.Cluster.Annotations, s.Cluster.Status.Quorate, s.Quorum.Status.Conditions = map[string]string{}, true, ready
	for _, n := range s.Nodes {
		n.Status.State, n.Status.Conditions, n.Status.ObservedGeneration, n.Status.Agent.BootID = v1alpha1.NodeUp, ready, 1, "old"
	}
	return s
}

func play(t *testing.T, name string, test func(*scene)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(newScene(t)) }) })
}

func (s *scene) after(d time.Duration, change func()) {
	s.events = append(s.events, event{time.Now().Add(d), change})
}

func (s *scene) read(context.Context) (*snapshot.Objects, error) {
	for len(s.events) > 0 && !time.Now().Before(s.events[0].at) {
		s.events[0].change()
		s.events = s.events[1:]
	}
	if s.apiDown {
		return nil, errors.New("connection refused")
	}
	return s.Objects, nil
}

func (s *scene) swap(ctx context.Context, value string, replaces func(string) bool) error {
	if _, err := s.read(ctx); err != nil {
		return err
	}
	if stored := s.Cluster.Annotations[annotation]; stored != value && !replaces(stored) {
		return permanentError{errLockLost}
	}
	s.Cluster.Annotations[annotation] = value
	return nil
}

func (s *scene) setAvailability(_ context.Context, node string, to v1alpha1.Availability) error {
	if to != v1alpha1.AvailabilityDrained && len(s.events) > 0 {
		s.Errorf("%s was resumed too early", node)
	}
	s.Node(node).Spec.Availability = to
	if to == v1alpha1.AvailabilityDrained && node == first && !s.groupStuck {
		s.Groups, s.Resources = nil, nil
		decisiontest.AddGroup(s.Objects, 0, s.Node(third))
		s.Groups[0].Status.State = v1alpha1.GroupOnline
	}
	return nil
}

// reboot begins after a delay, during which the node looks healthy.
func (s *scene) reboot(n *v1alpha1.Node, delay time.Duration) {
	s.after(delay, func() { n.Status.State = v1alpha1.NodeDown })
	s.after(delay+time.Minute, func() { n.Status.State, n.Status.Agent.BootID = v1alpha1.NodePaused, "new" })
}

// roll rolls the first two nodes. It checks the error, and the nodes for which the command has run.
func (s *scene) roll(o options, wantError string, wantRan ...string) {
	s.Helper()
	o.nodes, o.timeout, o.settle, s.ran = []string{first, second}, 5*time.Minute, 10*time.Second, nil
	r := &roller{settings: o.settings, cluster: s, log: func(text string) { s.Log(text) }}
	r.execute = func(_ context.Context, _ *snapshot.Objects, n *v1alpha1.Node) error {
		if n.Spec.Availability != v1alpha1.AvailabilityDrained {
			s.Errorf("%s is not drained", n.Name)
		}
		s.ran = append(s.ran, n.Name)
		return s.command(n)
	}
	var err error
	if r.record, err = o.startingRecord(s.Objects); err == nil {
		r.record.Holder, r.record.Reboot = time.Now().String(), r.record.Reboot || o.reboot
		err = r.run(s.Context(), s.Cluster.Annotations[annotation])
	}
	if (err == nil) != (wantError == "") || err != nil && !strings.Contains(err.Error(), wantError) || !slices.Equal(s.ran, wantRan) {
		s.Fatalf("ran for %q with error %v; want %q and %q", s.ran, err, wantRan, wantError)
	}
	if stored := s.Cluster.Annotations[annotation]; err == nil && stored != "" {
		s.Errorf("the lock remains: %s", stored)
	}
}

func TestWaits(t *testing.T) {
	play(t, "for a late reboot", func(s *scene) {
		s.command = func(n *v1alpha1.Node) error { s.reboot(n, time.Minute); return nil }
		s.roll(options{reboot: true}, "", first, second)
	})
	play(t, "for an unannounced reboot", func(s *scene) {
		s.command = func(n *v1alpha1.Node) error { s.reboot(n, 5*time.Second); return nil }
		s.roll(options{}, "", first, second)
	})
	play(t, "for a reboot that cuts off ssh and the API server", func(s *scene) {
		s.command = func(n *v1alpha1.Node) error {
			s.apiDown = true
			s.after(time.Minute, func() { s.apiDown = false }) // with the status from before the reboot
			s.reboot(n, 2*time.Minute)
			return errDisconnected
		}
		s.roll(options{reboot: true}, "", first, second)
	})
	play(t, "for a migration that is longer than the timeout", func(s *scene) {
		machine := s.addMachine()
		machine.Status.Migration = &v1alpha1.MigrationStatus{Phase: v1alpha1.MigrationFailed, Target: third, Message: "too slow"}
		s.groupStuck = true
		s.roll(options{}, "after 10m0s:\n  demo/group-00000: live migration to node-03 failed: too slow")
	})
	play(t, "for a replica", func(s *scene) {
		s.command = func(n *v1alpha1.Node) error {
			db := s.addDatabase()
			db.Status.Instances[0].Fit = false
			s.after(time.Minute, func() { db.Status.Instances[0].Fit = true })
			return nil
		}
		s.roll(options{}, "", first, second)
	})
}

func (s *scene) addMachine() *v1alpha1.Resource {
	s.Cluster.Status.FunctionalLevel = 4
	s.Cluster.Spec.AllowedResourceTypes[0].Types = []string{"*"}
	for _, n := range s.Nodes {
		n.Status.Agent.FunctionalLevel = 4
	}
	machine := s.Resources[2]
	machine.Spec.Type = v1alpha1.TypeVirtualMachine
	machine.Spec.ResourceParameters = v1alpha1.ResourceParameters{VirtualMachine: &v1alpha1.VirtualMachine{
		Domain: `<domain type="kvm"><name>erp</name><uuid>0f1e2d3c-4b5a-4978-8796-a5b4c3d2e1f0</uuid>` +
			`<os><type machine="pc-q35-7.2">hvm</type></os></domain>`,
	}}
	return machine
}

func (s *scene) addDatabase() *v1alpha1.Resource {
	db := s.Resources[0]
	db.Spec.Type, db.Spec.ResourceParameters = v1alpha1.TypePostgreSQL, v1alpha1.ResourceParameters{PostgreSQL: &v1alpha1.PostgreSQL{}}
	fit := v1alpha1.InstanceStatus{Fit: true}
	db.Status.Instances = []v1alpha1.ResourceInstance{{Node: first, InstanceStatus: fit}, {Node: third, InstanceStatus: fit}}
	return db
}

func TestStopsAndContinues(t *testing.T) {
	play(t, "failed drain", func(s *scene) {
		s.groupStuck = true
		s.roll(options{}, "demo/group-00000 is still on node-01")
		s.roll(options{}, "use --continue or --abort")
		s.groupStuck = false
		s.roll(options{resume: true}, "", first, second)
	})
	play(t, "reverted drain", func(s *scene) {
		s.after(3*time.Second, func() { s.Node(first).Spec.Availability = v1alpha1.AvailabilityAvailable })
		s.roll(options{}, "reverted the drain")
	})
	play(t, "another node fails during the drain", func(s *scene) {
		s.after(3*time.Second, func() { s.Node(second).Status.State = v1alpha1.NodeDown })
		s.roll(options{}, "node-02 is Down")
	})
	play(t, "failed command, then a reboot by hand", func(s *scene) {
		s.command = func(n *v1alpha1.Node) error { s.reboot(n, 0); return errors.New("exit status 100") }
		s.roll(options{reboot: true}, "exit status 100", first)
		s.roll(options{resume: true}, "exit status 100", first)
	})
	play(t, "ssh cannot connect", func(s *scene) {
		s.command = func(*v1alpha1.Node) error { return errDisconnected }
		s.roll(options{reboot: true}, "node-01 has not rebooted", first)
		s.roll(options{resume: true}, "node-01 has not rebooted", first)
	})
	play(t, "the API server's host stays down", func(s *scene) {
		s.command = func(n *v1alpha1.Node) error { s.apiDown = n.Name == first; s.reboot(n, 0); return nil }
		s.roll(options{reboot: true}, "--continue --force", first)
		s.apiDown = false
		s.roll(options{resume: true}, "a roll is in progress")
		s.roll(options{resume: true, force: true}, "", second)
	})
	play(t, "the node is evicted", func(s *scene) {
		s.command = func(n *v1alpha1.Node) error { n.Name += "-other"; return nil }
		s.roll(options{}, "node-01 has left the cluster", first)
	})
	play(t, "aborted by another user", func(s *scene) {
		s.after(3*time.Second, func() { clear(s.Cluster.Annotations) })
		s.roll(options{}, errLockLost.Error())
	})
}

func TestChecks(t *testing.T) {
	play(t, "unhealthy node", func(s *scene) {
		s.Node(third).Status.Conditions = nil
		s.roll(options{}, "node-03 has no status")
		s.roll(options{settings: settings{ignore: []string{third}}}, "", first, second)
	})
	play(t, "pinned group", func(s *scene) {
		s.groupStuck, s.Resources[0].Spec.PossibleOwners = true, []string{first}
		s.roll(options{}, "demo/group-00000 cannot run without node-01")
		s.roll(options{resume: true, settings: settings{allowDowntime: true}}, "", first, second)
	})
	play(t, "static vote", func(s *scene) {
		s.Cluster.Status.LossEndsQuorum, s.Quorum.Spec.DynamicVotes = []string{second}, new(false)
		s.roll(options{}, "no quorum without node-02", first)
	})
	play(t, "required standby", func(s *scene) {
		s.addDatabase().Spec.PostgreSQL.MinSynchronousStandbys = 1
		if with, without := blockedCommits(s.Objects, first), blockedCommits(s.Objects, second); len(with) != 1 || len(without) != 0 {
			s.Errorf("got %q for a node with a replica, and %q for another", with, without)
		}
	})
	play(t, "paused node", func(s *scene) {
		s.Node(second).Spec.Availability = v1alpha1.AvailabilityPaused
		s.roll(options{}, "", first, second)
		if a, b := s.Node(first).Spec.Availability, s.Node(second).Spec.Availability; a != v1alpha1.AvailabilityAvailable || b != v1alpha1.AvailabilityPaused {
			s.Errorf("the nodes end %s and %s", a, b)
		}
	})
}

func TestTurnOfAReplacedHostBeginsAgain(t *testing.T) {
	o := decisiontest.Large(3, 1)
	id := o.Node(first).Status.ID
	for recorded, continues := range map[int32]bool{id: true, 0: true, id + 10: false} {
		r := record{Pending: []string{second}, Current: &turn{Node: first, NodeID: recorded, Phase: returning}}

		r.forgetReplaced(o)

		if (r.Current != nil) != continues || !slices.Equal(r.remaining(), []string{first, second}) {
			t.Errorf("recorded id %d: got %+v", recorded, r)
		}
	}
}
