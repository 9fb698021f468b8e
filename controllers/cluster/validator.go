package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

const (
	// calm is how long after an event the facts are looked at, so that what changes together is validated once.
	calm = timing.ValidationCalm
	// validationGap is how long a validation stands at least, unless somebody asks for another.
	validationGap = 5 * time.Minute
	// steady is how long the facts have to be the same: while hosts start, each agent tells the next thing a little later.
	steady = timing.ValidationSteady
	// firstWithin bounds that wait for a cluster's first validation, without which the validate command has no verdict.
	firstWithin = 2 * steady
	// mostTrials bounds what a manager tries out by itself, in groups times nodes: a second of one core.
	mostTrials = 1000
)

// Validator keeps status.validation and the condition Validated of a Cluster. It writes when the facts have changed, so a cluster that nothing
// happens to is not written to.
type Validator struct {
	Client    client.Client
	Inventory *inventory.Reader
	Recorder  events.EventRecorder
	Clock     clock.PassiveClock
	// Version is the manager's.
	Version string
	// Precedence lets decisions go first; nil waits for nothing.
	Precedence *inventory.Precedence

	mu sync.Mutex
	// changing are the facts of clusters that are not validated yet.
	changing map[string]changing
}

// changing are facts, since when they are as they are, and since when they differ from those that were validated.
type changing struct {
	hash         string
	since, begun time.Time
}

// SetupWithManager starts the validator with the manager.
func (v *Validator) SetupWithManager(mgr ctrl.Manager, signs *inventory.Signs) error {
	h, specs := inventory.Handler(mgr.GetClient(), calm), builder.WithPredicates(predicate.GenerationChangedPredicate{})
	return ctrl.NewControllerManagedBy(mgr).
		Named("validator").
		Watches(&v1alpha1.Cluster{}, h, builder.WithPredicates(predicate.Or(predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{}))).
		Watches(&v1alpha1.Node{}, h).
		Watches(&v1alpha1.QuorumConfig{}, h, specs).
		Watches(&v1alpha1.ResourceGroup{}, h, specs).
		Watches(&v1alpha1.Resource{}, h, specs).
		WatchesRawSource(signs.Source()).
		Complete(v)
}

// Reconcile validates the Cluster named by the request, if that is due or asked for.
func (v *Validator) Reconcile(ctx context.Context, request reconcile.Request) (ctrl.Result, error) {
	if request.Name == inventory.Orphans {
		return ctrl.Result{}, nil
	}
	v.Precedence.Await(ctx)
	o, err := v.Inventory.Read(ctx, request.Name)
	if err != nil || o.Cluster == nil || o.Cluster.DeletionTimestamp != nil {
		return ctrl.Result{}, err
	}
	facts := assessment.FactsOf(o)
	hash, err := facts.Hash()
	if err != nil {
		return ctrl.Result{}, err
	}
	value, asked := o.Cluster.Annotations[v1alpha1.ValidateAnnotation]
	token, refusal := snapshot.ParseYes(v1alpha1.ValidateAnnotation, value)
	wanted := asked && refusal == nil && !carriedOut(o.Cluster, token)
	wait, due := v.dueIn(o, hash)
	if due {
		wait = v.settling(o.Name, hash, o.Cluster.Status.Validation == nil)
		due = wait == 0
	} else {
		v.forget(o.Name)
	}
	if wanted || due {
		wait = 0
		if err := v.write(ctx, o, facts, hash, token); err != nil {
			return retried(err)
		}
	}
	if asked {
		if refusal != nil {
			chronicle.Emit(v.Recorder, o.Cluster, []status.Event{status.ValidateRefused(refusal.Error())})
		}
		if err := v.removeAnnotation(ctx, o.Cluster); err != nil {
			return retried(err)
		}
	}
	return ctrl.Result{RequeueAfter: wait}, nil
}

// dueIn says whether the facts are to be validated now, or when, 0 for not before something changes. While nobody knows who is up, nothing is
// due: the reporter's silence says nothing of the hosts.
func (v *Validator) dueIn(o *snapshot.Objects, hash string) (wait time.Duration, due bool) {
	last := o.Cluster.Status.Validation
	switch {
	case o.Cluster.Status.ClusterID == "" || o.View() == nil:
		return 0, false
	case last == nil:
		return 0, true
	case last.Facts == hash && last.ManagerVersion == v.Version:
		return 0, false
	}
	age := v.Clock.Since(last.Time.Time)
	if age < 0 || age >= validationGap { // a clock that was set back does not end validations
		return 0, true
	}
	return validationGap - age, false
}

// settling is how long the facts of a cluster are still to be watched before they are validated. Some that never come to rest are validated all
// the same.
func (v *Validator) settling(name, hash string, first bool) time.Duration {
	now := v.Clock.Now()
	v.mu.Lock()
	defer v.mu.Unlock()
	c, known := v.changing[name]
	if !known {
		c.begun = now
	}
	if c.hash != hash {
		c.hash, c.since = hash, now
	}
	longest := validationGap
	if first {
		longest = firstWithin
	}
	wait := min(c.since.Add(steady).Sub(now), c.begun.Add(longest).Sub(now))
	if wait <= 0 {
		delete(v.changing, name)
		return 0
	}
	if v.changing == nil {
		v.changing = map[string]changing{}
	}
	v.changing[name] = c
	return wait
}

// forget is for facts that have become again what they were, or wait for other reasons.
func (v *Validator) forget(name string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.changing, name)
}

func (v *Validator) write(ctx context.Context, o *snapshot.Objects, facts *assessment.Facts, hash, token string) error {
	report := assessment.Run(facts, assessment.Options{Manager: v.Version, MostTrials: mostTrials})
	before, now := o.Cluster, v.Clock.Now()
	written := before.DeepCopy()
	written.Status.Validation = report.Record(now, hash, v.Version)
	written.Status.Validation.Token = token
	if last := before.Status.Validation; token == "" && last != nil {
		written.Status.Validation.Token = last.Token
	}
	condition := report.Condition()
	condition.ObservedGeneration, condition.LastTransitionTime = before.Generation, metav1.Time{Time: now.Truncate(time.Second)}
	meta.SetStatusCondition(&written.Status.Conditions, condition)
	// With the resourceVersion: the list of conditions is written as a whole.
	if err := v.Client.Status().Patch(ctx, written, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("writing the validation of cluster %s: %w", o.Name, err)
	}
	chronicle.Emit(v.Recorder, written, status.ValidationEvents(before.Status.Validation, written.Status.Validation))
	o.Cluster = written
	return nil
}

func (v *Validator) removeAnnotation(ctx context.Context, c *v1alpha1.Cluster) error {
	done := c.DeepCopy()
	delete(done.Annotations, v1alpha1.ValidateAnnotation)
	if err := v.Client.Patch(ctx, done, client.MergeFromWithOptions(c, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("removing annotation %s of cluster %s: %w", v1alpha1.ValidateAnnotation, c.Name, err)
	}
	return nil
}

// carriedOut says that the token has acted already.
func carriedOut(c *v1alpha1.Cluster, token string) bool {
	return token != "" && c.Status.Validation != nil && c.Status.Validation.Token == token
}

// retried has another try follow a write that somebody else was faster than.
func retried(err error) (ctrl.Result, error) {
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: time.Second}, nil
	}
	return ctrl.Result{}, client.IgnoreNotFound(err)
}
