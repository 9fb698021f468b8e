package resourcegroup

import (
	"context"
	"errors"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/pkg/decision"
	"github.com/quorate/quorate/pkg/replay"
	"github.com/quorate/quorate/pkg/snapshot"
)

// afterConflict is how soon a lost write is decided again; the watch usually brings the newer object before.
const afterConflict = 20 * time.Millisecond

// Reconciler decides about all groups of a cluster.
type Reconciler struct {
	// Host is the name of the host that this manager runs on; empty if that is unknown.
	Host string

	Client    client.Client
	Inventory *inventory.Reader
	Recorder  events.EventRecorder
	Clock     clock.PassiveClock
	// Past records Events of entries of a journal at their own times; nil records none.
	Past chronicle.Past
	// ParallelWrites bounds how many groups are written at a time; 0 means inventory.Parallel. With 1 they are written in the order of the plan.
	ParallelWrites int
	// Keep is given the inputs of every round that moves something; nil keeps none. It must not wait.
	Keep func(*replay.Record)
	// Precedence is held while decisions that move something are written; nil holds nobody up.
	Precedence *inventory.Precedence

	recent   inventory.Recent[*v1alpha1.ResourceGroup]
	memories sync.Map // *decision.Memory by the cluster's name
	rolls    sync.Map // *roll by the cluster's name
	unheard  sync.Map // time.Time by the cluster's name: since when a member of its view has not told what it runs
	// unreported holds an unreportedWait by the cluster's name.
	unreported sync.Map
	// replays holds a *bulkReplay by the cluster's name.
	replays sync.Map
	// lateResources has the names of the clusters whose resource statuses are still arriving after a large replay.
	lateResources sync.Map
}

// memory is what is remembered of the cluster's last round. One round at a time is made of a cluster.
func (r *Reconciler) memory(cluster string) *decision.Memory {
	m, _ := r.memories.LoadOrStore(cluster, &decision.Memory{})
	return m.(*decision.Memory)
}

// SetupWithManager starts the reconciler with the manager. Nothing delays it: it is on the path of a failover.
func (r *Reconciler) SetupWithManager(mgr ctrl.Manager, signs *inventory.Signs) error {
	h := inventory.Handler(mgr.GetClient(), 0)
	return ctrl.NewControllerManagedBy(mgr).
		Named("resourcegroup").
		Watches(&v1alpha1.Cluster{}, h).
		Watches(&v1alpha1.Node{}, h).
		Watches(&v1alpha1.ResourceGroup{}, h).
		Watches(&v1alpha1.Resource{}, h).
		WatchesRawSource(signs.Source()).
		WithOptions(controller.Options{MaxConcurrentReconciles: 4}).
		Complete(r)
}

// Reconcile decides about the groups of the cluster named by the request.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (ctrl.Result, error) {
	if request.Name == inventory.Orphans {
		return ctrl.Result{}, nil
	}
	o, err := r.Inventory.Read(ctx, request.Name)
	if err != nil {
		return ctrl.Result{}, err
	}
	now := r.Clock.Now()
	again, err := r.callRoll(ctx, o, now)
	if err != nil {
		return ctrl.Result{}, err
	}
	result, err := r.decide(ctx, o, now)
	if err == nil && again > 0 && (result.RequeueAfter == 0 || again < result.RequeueAfter) {
		result.RequeueAfter = again
	}
	return result, err
}

// decide makes one round of decisions and writes it.
func (r *Reconciler) decide(ctx context.Context, o *snapshot.Objects, now time.Time) (ctrl.Result, error) {
	r.overlay(o)
	if err := r.removeBegunMoves(ctx, o); err != nil {
		return outcomeOf(err)
	}
	// A Cluster without its identity has no view, so the round below only validates. The recovery waits for that, and the agents
	// accept no replay before the recovery has finished (O31).
	if o.JournalPending() && !o.AwaitsIdentity() {
		// What was decided without the API server comes first. Its end is a change of a Node, which brings the next round.
		r.memory(o.Name).Forget()
		r.unheard.Delete(o.Name)
		if r.awaitsOutcomes(o, now) {
			return ctrl.Result{RequeueAfter: awaitedAgain}, nil
		}
		return outcomeOf(r.catchUp(ctx, o))
	}
	r.endReplay(o.Name)
	if r.awaitsReports(o, now) || r.awaitsJournal(o, now) {
		return ctrl.Result{RequeueAfter: awaitedAgain}, nil
	}
	r.bridgeResources(o)
	highestView := r.Inventory.Liveness.HighestView(o.Name)
	memory := r.memory(o.Name)
	round := memory.Round(o, highestView, now)
	moves, written := replay.Moves(round.Plan.Decisions), func() {}
	if moves {
		written = r.Precedence.Decide()
	}
	err := r.write(ctx, round)
	written()
	if r.Keep != nil && moves {
		r.Keep(replay.New(round.Snapshot, round.Now, round.Plan.Decisions))
	}
	if err != nil {
		memory.Forget()
		return outcomeOf(err)
	}
	memory.Keep(round, highestView)
	return ctrl.Result{RequeueAfter: round.Next()}, nil
}

// outcomeOf tells a lost race, which the next round wins, from a failure.
func outcomeOf(err error) (ctrl.Result, error) {
	if onlyConflicts(err) {
		return ctrl.Result{RequeueAfter: afterConflict}, nil
	}
	return ctrl.Result{}, err
}

// joinedErrors is what errors.Join makes.
type joinedErrors interface {
	error
	Unwrap() []error
}

func onlyConflicts(err error) bool {
	if joined, ok := errors.AsType[joinedErrors](err); ok {
		for _, one := range joined.Unwrap() {
			if !onlyConflicts(one) {
				return false
			}
		}
		return true
	}
	return apierrors.IsConflict(err)
}

// overlay puts own writes that the cache does not show yet in the place of what they replaced.
func (r *Reconciler) overlay(o *snapshot.Objects) {
	for i, g := range o.Groups {
		o.Groups[i] = r.recent.Newest(g)
	}
}
