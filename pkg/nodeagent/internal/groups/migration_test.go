package groups

import (
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/version"
)

// unusedMigrations enables live migration for tests that only set the monitor's report.
type unusedMigrations struct{ Migrations }

// sourceBench has a guest of policy Live whose migration to node 2 is in that phase.
func sourceBench(t *testing.T, phase monitor.MigrationPhase) *bench {
	g, r := shop()
	r.Spec.Type = v1alpha1.TypeVirtualMachine
	r.Spec.VirtualMachine = &v1alpha1.VirtualMachine{}
	g.Status.Assignment = &v1alpha1.Assignment{
		Epoch: 6, Target: "node-b", ViewID: v1alpha1.ViewID{Number: 7},
		Unproven: []v1alpha1.UnprovenOwner{
			{Node: "node-a", NodeID: 1, Generation: 3, Epoch: 5}, {Node: "node-b", NodeID: 2, Generation: 1, Epoch: 7},
		},
	}
	h := handOverOf(g, g.Status.Assignment)
	b := newBench(t, g, r)
	b.clock.Advance(time.Hour)
	b.settings.FunctionalLevel = version.Level4
	view := b.node.Snapshot().View
	view.Members = append(view.Members, h.To)
	b.rec.loop.begun = 3
	b.rec.cfg.Migrations = unusedMigrations{}
	b.rec.cfg.Linked = func() map[model.NodeID]bool { return map[model.NodeID]bool{2: true} }
	b.rec.inbox.put(h)
	b.monitor.reports = []monitor.GroupReport{{
		Group: resourcetype.Identity{UID: "g1", Namespace: g.Namespace, Name: g.Name}, Generation: 3,
		Report: lifecycle.Report{
			Running: 5, Floor: 5, Resources: []lifecycle.ResourceReport{{UID: "r1", State: model.ResourceOnline}},
		},
		Migration: monitor.Migration{
			Image: runstate.ImageID{Resource: "r1", Epoch: 6, From: h.From, To: h.To}, Phase: phase,
		},
	}}
	return b
}

const withdrawn = "apply g1 run=false epoch=6 resources=0 frozen=false"

// O73: only a host that must be emptied restarts the guest.
func TestFailedMigration(t *testing.T) {
	b := sourceBench(t, monitor.MigrationAborted)
	b.want(b.groups(), "apply g1 run=true epoch=6 resources=1 frozen=false")

	b = sourceBench(t, monitor.MigrationAborted)
	b.rec.cfg.Evacuation.Closed.Store(true)
	b.want(b.groups(), withdrawn)

	b = sourceBench(t, monitor.MigrationAborted)
	node := &v1alpha1.Node{}
	if err := b.api.Get(t.Context(), client.ObjectKey{Name: "node-a"}, node); err != nil {
		t.Fatal(err)
	}
	node.Spec.Availability = v1alpha1.AvailabilityDrained
	node.Spec.ForceDrain = true
	b.update(node)
	b.want(b.groups(), withdrawn)
}

func TestShutdownWaitsForMigrations(t *testing.T) {
	b := sourceBench(t, monitor.MigrationSending)
	b.rec.cfg.Evacuation.Closed.Store(true)
	b.want(b.groups())
	b.rec.cfg.Evacuation.Local.Store(true)
	for range 3 {
		b.clock.Advance(migrationGap / 2)
		b.rec.evacuate(b.rec.cfg.Objects())
		b.want(b.groups())
	}

	// No pass has seen a migration since, for example because the assignments are out of reach.
	b.clock.Advance(migrationGap)
	b.rec.evacuate(b.rec.cfg.Objects())
	b.want(b.monitor.take(), withdrawn)
}

func FuzzMigrationMessage(f *testing.F) {
	f.Add(`{"namespace":"demo","name":"shop","uid":"g1","image":{"from":{"ID":1},"to":{"ID":2}},"step":"released"}`)
	f.Fuzz(func(t *testing.T, text string) {
		const sender = 2
		rec := New(Config{})
		rec.ReceiveMigration(sender, "", []byte(text))
		for key, m := range rec.inbox.migrations {
			stranger := m.Image.From.ID != sender && m.Image.To.ID != sender
			if stranger || key != (kube.Key{Namespace: m.Namespace, Name: m.Name}) {
				t.Errorf("took %+v from a third node, or for another group", m)
			}
		}
	})
}
