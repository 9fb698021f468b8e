package rename

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/pkg/snapshot"
)

// until polls the namespace until every status is done. look returns nil for an object that does not matter.
func (x *execution) until(ctx context.Context, failed string, look func(client.Object) *await.Status) error {
	waiter := x.waiter
	waiter.Poll = func(ctx context.Context) ([]await.Status, error) {
		objects, err := x.list(ctx)
		var all []await.Status
		for _, object := range objects {
			if status := look(object); status != nil {
				status.Name = refOf(object).String()
				all = append(all, *status)
			}
		}
		return all, err
	}
	missing, err := waiter.Wait(ctx)
	switch {
	case err != nil || len(missing) == 0:
		return err
	case ctx.Err() != nil:
		return fmt.Errorf("the command was interrupted: %s", failed)
	}
	return fmt.Errorf("%s:\n  %s", failed, strings.Join(missing, "\n  "))
}

func (x *execution) awaitStopped(ctx context.Context) error {
	return x.until(ctx, x.ref(x.From).String()+" has not stopped", func(object client.Object) *await.Status {
		switch {
		case object.GetUID() != x.UID:
			return nil
		case *desiredState(object) != v1alpha1.DesiredOffline:
			return &await.Status{Text: "another user or a GitOps tool has brought it online again", Final: true}
		case hasStopped(object):
			return &await.Status{Text: "Offline", Done: true}
		}
		return &await.Status{Text: "stopping"}
	})
}

func hasStopped(object client.Object) bool {
	g, isGroup := object.(*v1alpha1.ResourceGroup)
	if !isGroup {
		r := object.(*v1alpha1.Resource)
		// Until the successor has this resource's identity, a host would take a running replica for a stray.
		hasReplica := slices.ContainsFunc(r.Status.Instances, func(i v1alpha1.ResourceInstance) bool {
			return i.Role != "" && i.Role != v1alpha1.RoleStopped
		})
		return !isRunning(r) && !hasReplica
	}
	a := snapshot.Assignment(g.Status.Assignment)
	hasMember := slices.ContainsFunc(g.Status.Members, func(m v1alpha1.GroupMember) bool {
		return !m.Withdrawn || m.State != v1alpha1.GroupOffline
	})
	return g.Status.ObservedGeneration >= g.Generation && a.Node == "" && len(a.Unproven) == 0 && !hasMember
}

// awaitMoved keeps the old group until the manager has applied the new name to all its resources. Until then, they can
// still fall back on it.
func (x *execution) awaitMoved(ctx context.Context) error {
	return x.until(ctx, "not all resources are in "+x.ref(x.To).String(), func(object client.Object) *await.Status {
		r, isResource := object.(*v1alpha1.Resource)
		if !isResource || r.Spec.GroupName != x.To && r.Spec.GroupName != x.From {
			return nil
		}
		if snapshot.Examined(r) && snapshot.InEffect(r).Spec.GroupName == x.To && !snapshot.HeldByOther(r) {
			return &await.Status{Text: "in group " + x.To, Done: true}
		}
		text, _ := await.DescribeResource(r, x.To)
		return &await.Status{Text: text}
	})
}

func (x *execution) awaitGone(ctx context.Context) error {
	return x.until(ctx, x.ref(x.From).String()+" is not deleted yet", func(object client.Object) *await.Status {
		if object.GetUID() != x.UID {
			return nil
		}
		return &await.Status{Text: "being deleted"}
	})
}

// AwaitRestarts waits, after Execute, until the resources that were running are online again.
func (p *Plan) AwaitRestarts(ctx context.Context, api client.Client, waiter await.Waiter) error {
	x := &execution{record: p.record, namespace: p.Namespace, api: api, waiter: waiter}
	restarts := slices.Clone(x.Restarts)
	if i := slices.Index(restarts, x.From); i >= 0 && x.Kind == deletion.Resource {
		restarts[i] = x.To
	}
	const failed = "the rename is complete, but not all resources are online"
	return x.until(ctx, failed, func(object client.Object) *await.Status {
		r, isResource := object.(*v1alpha1.Resource)
		if !isResource || !slices.Contains(restarts, r.Name) {
			return nil
		}
		text, online := await.DescribeResource(r, r.Spec.GroupName)
		return &await.Status{Text: text, Done: online}
	})
}
