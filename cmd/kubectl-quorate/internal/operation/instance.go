package operation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

const requestDone = "Done. The request's annotation was removed.\n"

// target is one instance of a promotable resource, with its surroundings.
type target struct {
	objects  *snapshot.Objects
	group    *v1alpha1.ResourceGroup
	res      *v1alpha1.Resource
	set      replication.Set
	instance *v1alpha1.ResourceInstance
}

// targetOf finds an instance in the nodes' own reports, which are newer than the resource's status.
func targetOf(o *snapshot.Objects, res *v1alpha1.Resource, node string) (*target, error) {
	effective := snapshot.InEffect(res)
	t := &target{objects: o, res: res, group: o.Group(snapshot.GroupKeyOf(effective))}
	switch {
	case !effective.Spec.Promotable():
		return nil, fmt.Errorf("%s is not promotable, so it has no instances", t.name())
	case !replication.Wanted(t.group, res):
		return nil, fmt.Errorf("%s has no running instances: bring it and its group online first", t.name())
	case o.View() == nil:
		return nil, errors.New(manual.Commands("the state of the instances is unknown, because no node reports quorum: see kubectl quorate quorum"))
	}
	t.set = replication.Of(o).Instances(t.group, effective, t.siblings())
	if t.instance = t.set.On(node); t.instance == nil {
		nodes := make([]string, 0, len(t.set))
		for i := range t.set {
			nodes = append(nodes, t.set[i].Node)
		}
		return nil, fmt.Errorf("%s has no instance on %q; its instances are on %s", t.name(), node, strings.Join(nodes, ", "))
	}
	return t, nil
}

func (t *target) name() string { return t.res.Namespace + "/" + t.res.Name }

// siblings are the resources of the group, with the specs that are in effect.
func (t *target) siblings() []*v1alpha1.Resource {
	var list []*v1alpha1.Resource
	for _, r := range t.objects.Resources {
		if r = snapshot.InEffect(r); snapshot.GroupKeyOf(r) == snapshot.Key(t.group) {
			list = append(list, r)
		}
	}
	return list
}

// promotable returns t, followed by the same node's instances of the group's other promotable resources.
func (t *target) promotable() []*target {
	list := []*target{t}
	for _, r := range replication.Promotable(t.siblings()) {
		if other, err := targetOf(t.objects, t.objects.Resource(r.Namespace, r.Name), t.instance.Node); err == nil && r.Name != t.res.Name {
			list = append(list, other)
		}
	}
	return list
}

// reread returns the target as it is now.
func (t *target) reread(ctx context.Context, api client.Reader) (*target, error) {
	var nodes v1alpha1.NodeList
	g, res := &v1alpha1.ResourceGroup{}, &v1alpha1.Resource{}
	if err := errors.Join(api.List(ctx, &nodes), api.Get(ctx, client.ObjectKeyFromObject(t.group), g), api.Get(ctx, client.ObjectKeyFromObject(t.res), res)); err != nil {
		return nil, err
	}
	o := *t.objects
	o.Nodes = nil
	for i := range nodes.Items {
		if nodes.Items[i].Spec.ClusterName == o.Name {
			o.Nodes = append(o.Nodes, &nodes.Items[i])
		}
	}
	now := &target{objects: &o, group: g, res: res}
	now.set = replication.Of(&o).Instances(g, snapshot.InEffect(res), t.siblings())
	now.instance = cmp.Or(now.set.On(t.instance.Node), &v1alpha1.ResourceInstance{Node: t.instance.Node})
	return now, nil
}

func describeInstance(i *v1alpha1.ResourceInstance) string {
	text := fmt.Sprintf("the instance on %s is %s", i.Node, cmp.Or(string(i.Role), "Unknown"))
	if why := cmp.Or(i.Message, i.Reason); why != "" {
		text += ": " + why
	}
	return printable.Line(text)
}

// plan starts a plan for the instance. verb is the command, and permission is the RBAC verb that its annotation requires.
func (t *target) plan(verb, permission string) *Plan {
	return &Plan{
		Verb: verb, Object: Describe(t.res), before: t.res, needs: []Access{AccessTo(permission, t.res)},
		args: fmt.Sprintf("%s %s --node %s --accept-data-loss", verb, reference(t.res), t.instance.Node),
	}
}

// request is an annotation that gives an operator's consent to a loss of data.
type request struct {
	res               *v1alpha1.Resource
	annotation, value string
}

// annotated returns a copy of the resource with the request.
func (r request) annotated() *v1alpha1.Resource {
	edited := r.res.DeepCopy()
	metav1.SetMetaDataAnnotation(&edited.ObjectMeta, r.annotation, r.value)
	return edited
}

// request makes the plan set the annotations, wait, and remove them whatever the outcome. Consent that stayed behind could take
// effect much later, when the operator no longer expects it.
func (r *Plan) request(requests []request, progress func(context.Context, client.Client) ([]await.Status, error)) {
	applied := &snapshot.Objects{}
	for _, q := range requests {
		applied.Resources = append(applied.Resources, q.annotated())
	}
	first := requests[0]
	r.after, r.events = first.annotated(), []whatif.Event{{Text: r.Verb, Kind: whatif.Apply, Objects: applied}}
	// An annotation that is already there must still be followed and removed, so this is never an empty change.
	r.Changes = []replica.Change{{Field: replica.Field(first.annotation), To: first.value}}
	r.write = func(ctx context.Context, api client.Client) error {
		for i, q := range requests {
			if err := api.Patch(ctx, q.annotated(), patchOf(q.res)); err != nil {
				return errors.Join(fmt.Errorf("%s was not changed: %w", Describe(q.res), err), withdraw(ctx, api, requests[:i]))
			}
		}
		return nil
	}
	r.follow = func(ctx context.Context, api client.Client, a await.Waiter) error {
		a.Poll = func(ctx context.Context) ([]await.Status, error) { return progress(ctx, api) }
		if err := r.awaitAndWithdraw(ctx, a, func() error { return withdraw(ctx, api, requests) }); err != nil {
			return err
		}
		_, err := io.WriteString(a.Out, requestDone)
		return err
	}
}

// awaitAndWithdraw waits for a request, and then calls takeBack whatever the outcome.
func (r *Plan) awaitAndWithdraw(ctx context.Context, a await.Waiter, takeBack func() error) error {
	missing, err := a.Wait(ctx)
	if err == nil && len(missing) > 0 {
		r.Message = strings.Join(missing, "; ")
		err = a.Failure(context.WithoutCancel(ctx), r.failed, missing)
		if ctx.Err() != nil {
			err = fmt.Errorf("the command was interrupted:\n  %s", r.Message)
		}
	}
	if left := takeBack(); left != nil {
		return errors.Join(err, left)
	}
	if err != nil {
		return fmt.Errorf(manual.Commands("%w\nThe request was withdrawn. A step that the agent had already begun may still finish: see kubectl quorate status"), err)
	}
	return nil
}

// withdraw removes the annotations, unless somebody else has replaced them.
func withdraw(ctx context.Context, api client.Client, requests []request) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), await.CleanupTimeout)
	defer cancel()
	var failures []error
	for _, q := range requests {
		err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			now := &v1alpha1.Resource{}
			if err := api.Get(ctx, client.ObjectKeyFromObject(q.res), now); err != nil || now.Annotations[q.annotation] != q.value {
				return client.IgnoreNotFound(err)
			}
			edited := now.DeepCopy()
			for _, other := range requests { // one write for each resource, so that an interruption leaves all or none
				if other.res.UID == q.res.UID && now.Annotations[other.annotation] == other.value {
					delete(edited.Annotations, other.annotation)
				}
			}
			return api.Patch(ctx, edited, client.MergeFromWithOptions(now, client.MergeFromWithOptimisticLock{}))
		})
		if err != nil {
			failures = append(failures, fmt.Errorf(manual.Commands("the request is still in effect: %w\nremove it with: kubectl annotate resources.quorate.io/%s -n %s %s-"),
				err, q.res.Name, q.res.Namespace, q.annotation))
		}
	}
	return errors.Join(failures...)
}
