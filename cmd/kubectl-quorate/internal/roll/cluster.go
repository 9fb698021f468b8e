package roll

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// requestTimeout ends a call to an API server whose host has gone silent.
const requestTimeout = 30 * time.Second

// cluster is what a roll needs from the API server.
type cluster interface {
	// read returns the objects, including the Cluster. It fails if their status may be out of date.
	read(ctx context.Context) (*snapshot.Objects, error)
	// swap atomically sets the annotation if replaces accepts its value, and otherwise returns errLockLost. It succeeds if the
	// value is set already, so that a write whose answer was lost can be repeated. An empty value removes the annotation.
	swap(ctx context.Context, value string, replaces func(stored string) bool) error
	setAvailability(ctx context.Context, node string, to v1alpha1.Availability) error
}

type liveCluster struct {
	source load.Source
	api    client.Client
}

func (l *liveCluster) read(ctx context.Context) (*snapshot.Objects, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	o, err := l.source.ReadLive(ctx)
	if err != nil {
		return nil, err
	}
	if o.Cluster == nil {
		return nil, fmt.Errorf("there is no Cluster %q", o.Name)
	}
	if err := l.source.CheckFreshness(ctx, o); err != nil {
		return nil, err
	}
	if !l.source.Fresh.Poll(ctx, map[string]bool{}) {
		return nil, errors.New("the status may be out of date: a Lease renewal is overdue")
	}
	if causes := overview.Stale(o, l.source.Fresh.Silence(o.Name)); len(causes) > 0 {
		return nil, errors.New(causes[0].Message)
	}
	return o, nil
}

func (l *liveCluster) get(ctx context.Context) (*v1alpha1.Cluster, error) {
	c := &v1alpha1.Cluster{}
	return c, l.api.Get(ctx, client.ObjectKey{Name: l.source.Cluster}, c)
}

func (l *liveCluster) swap(ctx context.Context, value string, replaces func(string) bool) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		c, err := l.get(ctx)
		if err != nil || c.Annotations[annotation] == value {
			return err
		}
		if !replaces(c.Annotations[annotation]) {
			return permanentError{errLockLost}
		}
		patch := client.MergeFromWithOptions(c.DeepCopy(), client.MergeFromWithOptimisticLock{})
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, annotation, value)
		if value == "" {
			delete(c.Annotations, annotation)
		}
		return markRefusal(l.api.Patch(ctx, c, patch))
	})
}

func (l *liveCluster) setAvailability(ctx context.Context, node string, to v1alpha1.Availability) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: node}}
	patch := client.MergeFrom(n.DeepCopy())
	n.Spec.Availability = to
	return markRefusal(l.api.Patch(ctx, n, patch))
}

// markRefusal makes the API server's refusal of a write permanent.
func markRefusal(err error) error {
	if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
		return permanentError{err}
	}
	return err
}
