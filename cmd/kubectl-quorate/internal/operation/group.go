package operation

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// Move moves a group to a node, or to v1alpha1.MoveToBest. now makes the request unique.
func Move(g *v1alpha1.ResourceGroup, target string, now time.Time) *Plan {
	edited := g.DeepCopy()
	metav1.SetMetaDataAnnotation(&edited.ObjectMeta, v1alpha1.MoveToAnnotation, target+"/kubectl-"+strconv.FormatInt(now.UnixNano(), 36))
	r := groupRequest(replica.VerbMove, g, edited)
	r.args = fmt.Sprintf("move %s %s -n %s", g.Name, target, g.Namespace)
	r.edit(replica.FieldMove, g.Annotations[v1alpha1.MoveToAnnotation], edited.Annotations[v1alpha1.MoveToAnnotation])
	r.stuck = func(now *v1alpha1.ResourceGroup) bool {
		a, asked := now.Status.Assignment, now.Annotations[v1alpha1.MoveToAnnotation] != ""
		return snapshot.Key(now) == snapshot.Key(g) && (asked || target != v1alpha1.MoveToBest && (a == nil || a.Node != target))
	}
	r.idle = func() string { return whyNotMoved(g, r.Follows.Placement[snapshot.Key(g).String()], target) }
	r.failed = fmt.Sprintf("%s was not moved", snapshot.Key(g))
	return r
}

// whyNotMoved explains a move that leaves the group on node.
func whyNotMoved(g *v1alpha1.ResourceGroup, node, target string) string {
	switch {
	case node == "" || snapshot.Balanced(g):
		return ""
	case target == v1alpha1.MoveToBest:
		return fmt.Sprintf(manual.Commands("%s is already on its best node, %s; to move it anyway, name a node: kubectl quorate move %[1]s NODE"), snapshot.Key(g), node)
	}
	return fmt.Sprintf("%s is already on %s", snapshot.Key(g), node)
}

func desiredVerb(desired v1alpha1.DesiredState) replica.Verb {
	if desired == v1alpha1.DesiredOffline {
		return replica.VerbOffline
	}
	return replica.VerbOnline
}

// SetGroupState brings a group online, which also retries a Failed group, or takes it offline.
func SetGroupState(g *v1alpha1.ResourceGroup, desired v1alpha1.DesiredState) *Plan {
	verb, edited := desiredVerb(desired), g.DeepCopy()
	edited.Spec.DesiredState = desired
	r := groupRequest(verb, g, edited)
	r.edit(replica.FieldDesiredState, replica.Get(g, replica.FieldDesiredState), string(desired))
	if verb == replica.VerbOnline && g.Status.State == v1alpha1.GroupFailed && g.Status.Assignment != nil {
		epoch := strconv.FormatInt(g.Status.Assignment.Epoch, 10)
		metav1.SetMetaDataAnnotation(&edited.ObjectMeta, v1alpha1.RetryAnnotation, epoch)
		r.edit(v1alpha1.RetryAnnotation, g.Annotations[v1alpha1.RetryAnnotation], epoch)
	}
	if verb == replica.VerbOffline {
		r.stuck = func(now *v1alpha1.ResourceGroup) bool {
			return snapshot.Key(now) == snapshot.Key(g) && now.Status.Assignment != nil && now.Status.Assignment.Node != ""
		}
	}
	r.failed = fmt.Sprintf("%s is not %s", snapshot.Key(g), verb)
	return r
}

// StartOn makes a plan that brings a group online ask for a node. The group starts elsewhere if that is not eligible.
func (r *Plan) StartOn(node string, now time.Time) {
	if g, isGroup := r.after.(*v1alpha1.ResourceGroup); isGroup {
		r.after = Move(g, node, now).after
	}
}

// groupRequest asks for something of a group. How far it has come is told as it is for requests that are made on a host.
func groupRequest(verb replica.Verb, g, edited *v1alpha1.ResourceGroup) *Plan {
	key := snapshot.Key(g)
	r := &Plan{
		Verb: string(verb), Object: "ResourceGroup " + key.String(), before: g, after: edited,
		args: string(verb) + " " + reference(g),
		expected: func(a whatif.Action) bool {
			return a.Group == key.String() && (a.To != "" || verb == replica.VerbOffline)
		},
	}
	var failure failureWatch
	r.progress = func(ctx context.Context, api client.Reader) ([]await.Status, error) {
		now := &v1alpha1.ResourceGroup{}
		if err := api.Get(ctx, client.ObjectKeyFromObject(g), now); client.IgnoreNotFound(err) != nil {
			return nil, err
		}
		var resources v1alpha1.ResourceList
		if err := api.List(ctx, &resources, client.InNamespace(g.Namespace)); err != nil {
			return nil, err
		}
		list := groupProgress(r, now, resources.Items)
		if verb == replica.VerbOnline && failure.lasts(ctx, api, now, resources.Items) {
			list[0].Final = true
		}
		return list, nil
	}
	return r
}

// groupProgress tells how far the request has come, and of the resources that keep the group from being as wanted.
func groupProgress(r *Plan, now *v1alpha1.ResourceGroup, resources []v1alpha1.Resource) []await.Status {
	uid := string(r.before.GetUID())
	if now.UID == r.before.GetUID() {
		uid = now.Identity()
	}
	entry := &replica.Entry{
		Namespace: r.before.GetNamespace(), Name: r.before.GetName(), UID: uid,
		Request: &replica.Request{Verb: replica.Verb(r.Verb), Changes: r.Changes},
	}
	p := autonomy.ProgressOf(entry, &snapshot.Objects{Groups: []*v1alpha1.ResourceGroup{now}})
	key := snapshot.Key(now).String()
	whole := await.Status{Name: key, Text: p.Message, Done: p.Done, Final: p.Failed}
	if why := r.Waits[key]; why != "" && !p.Done && !p.Failed {
		whole.Text, whole.Final, whole.Tentative = p.Message+"; "+why, true, true
	}
	list := []await.Status{whole}
	for i := range resources {
		res := &resources[i]
		if res.Spec.GroupName != now.Name || p.Done {
			continue
		}
		// They are told of; the group sums them up, and says whether it is any use to wait.
		text, _ := await.DescribeResource(res, now.Name)
		list = append(list, await.Status{Name: res.Name, Text: text, Done: res.Status.State != v1alpha1.ResourceFailed, Final: true})
	}
	return list
}

// SetResourceState brings a resource online or takes it offline.
func SetResourceState(o *snapshot.Objects, res *v1alpha1.Resource, desired v1alpha1.DesiredState) *Plan {
	verb := desiredVerb(desired)
	edited := res.DeepCopy()
	edited.Spec.DesiredState = desired
	key := snapshot.GroupKeyOf(snapshot.InEffect(res)).String()
	r := &Plan{
		Verb: string(verb), Object: "Resource " + res.Namespace + "/" + res.Name, before: res, after: edited,
		args:     string(verb) + " " + reference(res),
		expected: func(a whatif.Action) bool { return a.Group == key && a.Action == whatif.Change },
		failed:   fmt.Sprintf("resource %s/%s is not %s", res.Namespace, res.Name, verb),
	}
	r.edit(replica.FieldDesiredState, string(cmp.Or(res.Spec.DesiredState, v1alpha1.DesiredOnline)), string(desired))
	if dependents := whatif.Dependents(res, o.Resources); desired == v1alpha1.DesiredOffline && len(r.Changes) > 0 && len(dependents) > 0 {
		r.cautions = []string{"dependent resources also go offline: " + strings.Join(dependents, ", ")}
	}
	var failure failureWatch
	r.progress = func(ctx context.Context, api client.Reader) ([]await.Status, error) {
		now, g := &v1alpha1.Resource{}, &v1alpha1.ResourceGroup{}
		if err := api.Get(ctx, client.ObjectKeyFromObject(res), now); err != nil {
			return nil, err
		}
		now.Spec.GroupName = snapshot.InEffect(now).Spec.GroupName // a refused edit may name a group that does not exist
		if err := api.Get(ctx, client.ObjectKey{Namespace: now.Namespace, Name: now.Spec.GroupName}, g); err != nil {
			return nil, err
		}
		st := resourceProgress(now, g, desired)
		st.Final = st.Final || desired == v1alpha1.DesiredOnline && failure.lasts(ctx, api, g, []v1alpha1.Resource{*now})
		return []await.Status{st}, nil
	}
	return r
}

// resourceProgress tells whether a resource is online, or offline, as wanted.
func resourceProgress(r *v1alpha1.Resource, g *v1alpha1.ResourceGroup, desired v1alpha1.DesiredState) await.Status {
	st := await.Status{Name: r.Name}
	switch {
	case cmp.Or(r.Spec.DesiredState, v1alpha1.DesiredOnline) != desired:
		st.Text, st.Final = fmt.Sprintf("spec.desiredState is %s again: another user or a GitOps tool reverted it", r.Spec.DesiredState), true
	case desired == v1alpha1.DesiredOffline:
		up := r.Status.State != "" && r.Status.State != v1alpha1.ResourceOffline
		for i := range r.Status.Members {
			up = up || r.Status.Members[i].State != v1alpha1.ResourceOffline
		}
		st.Text, st.Done = string(cmp.Or(r.Status.State, v1alpha1.ResourceOffline)), !up
	case g.Spec.DesiredState == v1alpha1.DesiredOffline:
		st.Text, st.Final = fmt.Sprintf(manual.Commands("its group's desired state is Offline; run: kubectl quorate online %s -n %s"), g.Name, g.Namespace), true
	default:
		st.Text, st.Done = await.DescribeResource(r, r.Spec.GroupName)
	}
	return st
}
