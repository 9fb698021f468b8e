package resourcegroup

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// writeProof copies a fencing proof from the journal to the Node, because the host that made it may never report again (J17).
// The node controller writes the same proof from that host's report. Whichever writes first records the Event.
func (r *Reconciler) writeProof(ctx context.Context, o *snapshot.Objects, at int, e *replica.Entry) error {
	before := o.Nodes[at]
	if !e.Fencing.Proves(before) {
		return nil
	}
	after := before.DeepCopy()
	after.Status.Fencing = e.Fencing.Proof.DeepCopy()
	switch err := r.Client.Status().Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); {
	case apierrors.IsNotFound(err):
		return nil
	case apierrors.IsConflict(err):
		return err
	case err != nil:
		return fmt.Errorf("recording that node %s was fenced without the API server: %w", before.Name, err)
	}
	o.Nodes[at] = after
	return r.recordPast(ctx, after, e, e.Events)
}

// writeProofs writes the fencing proofs of a page, and returns its other entries.
func (r *Reconciler) writeProofs(ctx context.Context, o *snapshot.Objects, entries []replica.Entry) ([]replica.Entry, error) {
	var others []replica.Entry
	for i := range entries {
		e := &entries[i]
		if e.Fencing == nil {
			others = append(others, *e)
			continue
		}
		if at := slices.IndexFunc(o.Nodes, func(n *v1alpha1.Node) bool { return string(n.UID) == e.UID }); at >= 0 {
			if err := r.writeProof(ctx, o, at, e); err != nil {
				return nil, err
			}
		}
	}
	return others, nil
}
