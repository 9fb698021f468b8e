package nodeagent

import (
	"context"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/diagnosis"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/snapshot"
)

// A late type stands for a component that is built after one that uses it: in the second phase of the startup, or because the two
// use each other. The user gets a pointer to the late type, and calls it only from loops that start after both exist.
//
// Pass that pointer as an interface. A method value such as a.api.Reader would bind the nil that is embedded at the time.
type (
	lateGroups  struct{ *groups.Reconciler }
	lateStore   struct{ *runstate.Store }
	lateMonitor struct{ *monitor.Monitor }
	lateClient  struct{ *kube.Client }
	lateWitness struct{ *journal.WitnessStore }
	lateAPI     struct {
		*apicache.Connection
		identity     *diagnosis.Identity
		certificates *diagnosis.Certificates
		relay        *diagnosis.Relay
	}
)

// systemClock is the real groups.Clock and journal.Clock.
type systemClock struct{}

func (systemClock) Now() time.Duration                     { return runstate.BootTime() }
func (systemClock) After(d time.Duration) <-chan time.Time { return time.After(d) }
func (systemClock) Tick(d time.Duration) <-chan time.Time  { return time.Tick(d) }

func (systemClock) WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, d)
}

// guardianLock implements groups.Guardian with the lock file in the run directory.
type guardianLock struct {
	runDir string
	log    logr.Logger
}

// Invalidated counts an unreadable lock as invalidating every generation (O11).
func (g guardianLock) Invalidated(generation model.Generation) bool {
	lock, err := runstate.ReadLock(g.runDir)
	if err != nil {
		g.log.Error(err, "Failed to read the guardian's lock; not adopting running resources")
		return true
	}
	return lock.Burns(generation)
}

func (g guardianLock) Unlock() error { return runstate.RemoveLock(g.runDir) }

// statusSource implements publish.Source.
type statusSource struct{ a *agent }

func (s statusSource) Observe() *publish.Observation            { return s.a.observe() }
func (s statusSource) Applied(uid string) (state.Applied, bool) { return s.a.groups.Applied(uid) }
func (s statusSource) EpochFloor(uid string) model.Epoch        { return s.a.store.Floor(uid) }

func (s statusSource) Journal() *v1alpha1.AgentJournal { return s.a.gate.Current().Status }

func (s statusSource) GenerationBegun() bool {
	return s.a.groups.HasBegun(s.a.member.Snapshot().Self.Generation)
}

func (s statusSource) RollCallEnded(ctx context.Context, w *apicache.Reader) bool {
	return s.a.groups.RollCallEnded(ctx, w)
}

func (s statusSource) BalancerStatus(uid string) (*v1alpha1.BalancerStatus, bool) {
	return s.a.balancers.Status(uid)
}

// journalNode implements journal.Node.
type journalNode struct{ a *agent }

func (n journalNode) APIObjects(context.Context) (*snapshot.Objects, error) { return n.a.apiObjects() }
func (n journalNode) HasBegun(generation model.Generation) bool {
	return n.a.groups.HasBegun(generation)
}

func (n journalNode) Report(before map[string]v1alpha1.ResourceStatus) *autonomy.Report {
	return n.a.journalReport(before)
}

func (n journalNode) AssignmentsChanged(changed []*v1alpha1.ResourceGroup) {
	n.a.assignmentsChanged(changed)
}
