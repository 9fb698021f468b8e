package rename

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// Request selects what to rename.
type Request struct {
	Namespace string
	Target    deletion.Ref
	To        string
}

// Plan is a rename and its effects.
type Plan struct {
	Request
	// Resumes is set if an earlier command has begun the rename.
	Resumes bool
	// Subjects are the old object, while it exists, and those that refer to it.
	Subjects []client.Object
	// Edits are the references that change, such as "spec.dependsOn of res/web".
	Edits []string
	// Stops is what happens to groups when the old object goes offline.
	Stops whatif.Step
	// Effects are the consequences other than restarts.
	Effects []string

	record record
}

// Restarts returns the running resources that the rename stops and starts again.
func (p *Plan) Restarts() []string { return p.record.Restarts }

// Unfinished returns the renames that were begun in a namespace, or in any if it is empty.
func Unfinished(o *snapshot.Objects, namespace string) []Request {
	var all []Request
	for _, object := range inNamespace(o, namespace) {
		if r, _ := recordOf(object); r != nil { // NewPlan reports an invalid one
			all = append(all, Request{Namespace: object.GetNamespace(), Target: r.ref(r.From), To: r.To})
		}
	}
	return all
}

// NewPlan plans a rename in the cluster o, or the rest of an interrupted one. now and live are as in whatif.Options.
func NewPlan(o *snapshot.Objects, request Request, now time.Time, live bool) (*Plan, error) {
	p := &Plan{Request: request, Stops: whatif.Step{Event: "rename", Quorate: true, Actions: []whatif.Action{}}}
	p.record = record{Kind: request.Target.Kind, From: request.Target.Name, To: request.To}
	objects := inNamespace(o, request.Namespace)
	if err := p.readRecords(objects); err != nil {
		return nil, err
	}
	old, next := find(objects, p.Target), find(objects, p.record.ref(p.To))
	if old == nil && !p.Resumes {
		return nil, fmt.Errorf("cluster %s has no %s in namespace %s", o.Name, p.Target, p.Namespace)
	}
	if !p.Resumes {
		p.record.UID = old.GetUID()
	}
	if err := cmp.Or(checkName(p.Target.Name, p.To), p.record.checkNames(old, next), p.checkIdentity(o)); err != nil {
		return nil, err
	}
	p.findSubjects(objects, old)
	if isReplaced(old, next) {
		return p, nil
	}
	if err := p.checkRenamable(o, old); err != nil {
		return nil, fmt.Errorf("%s cannot be renamed: %w", p.Target, err)
	}
	p.findEffects(o, old)
	return p, p.findRestarts(o, old, whatif.Options{Objects: o, Now: now, Live: live})
}

// isReplaced reports whether the rename is past the point up to which it can be rolled back.
func isReplaced(old, next client.Object) bool {
	return next != nil || old == nil || old.GetDeletionTimestamp() != nil
}

// readRecords takes over the record of an earlier attempt. A namespace has one rename at a time.
func (p *Plan) readRecords(objects []client.Object) error {
	for _, object := range objects {
		r, err := recordOf(object)
		switch {
		case err != nil:
			return err
		case r == nil:
		case r.ref(r.From) != p.Target || r.To != p.To:
			return r.unfinished(p.Namespace)
		case p.record.Resource == nil:
			p.record = *r
			p.Resumes = true
		}
	}
	return nil
}

func (p *Plan) findSubjects(objects []client.Object, old client.Object) {
	if old != nil {
		p.Subjects = append(p.Subjects, old)
	}
	for _, object := range objects {
		fields := p.record.retarget(clone(object))
		for _, field := range fields {
			p.Edits = append(p.Edits, field+" of "+refOf(object).String())
		}
		if len(fields) > 0 && object != old {
			p.Subjects = append(p.Subjects, object)
		}
	}
}

func (p *Plan) findEffects(o *snapshot.Objects, old client.Object) {
	add := func(r *v1alpha1.Resource, effect string) {
		if effect != "" {
			p.Effects = append(p.Effects, refOf(r).String()+": "+effect)
		}
	}
	switch old := old.(type) {
	case *v1alpha1.Resource:
		add(old, typespec.RenameEffect(&old.Spec))
	case *v1alpha1.ResourceGroup:
		members := o.ResourcesByGroup()[snapshot.Key(old)]
		for _, r := range members {
			add(r, typespec.GroupRenameEffect(&r.Spec, snapshot.NetworkNameOf(r, members)))
		}
	}
}

// stopping are the actions that stop a whole group. Another group may move to the node that has become free.
var stopping = []whatif.Verb{whatif.Offline, whatif.Move, whatif.Failback}

// findRestarts simulates the first step, and completes the record.
func (p *Plan) findRestarts(o *snapshot.Objects, old client.Object, options whatif.Options) error {
	p.record.Online = p.record.Online || *desiredState(old) != v1alpha1.DesiredOffline
	offline := clone(old)
	*desiredState(offline) = v1alpha1.DesiredOffline
	applied := &snapshot.Objects{}
	stops := map[string]bool{}
	switch offline := offline.(type) {
	case *v1alpha1.ResourceGroup:
		applied.Groups = append(applied.Groups, offline)
		p.record.Node = cmp.Or(offline.Status.Owner, p.record.Node)
	case *v1alpha1.Resource:
		applied.Resources = append(applied.Resources, offline)
		stops = p.stoppedResources(o, offline)
	}
	result, err := whatif.New(options).Run([]whatif.Event{{Text: "rename", Kind: whatif.Apply, Objects: applied}})
	if err != nil {
		return fmt.Errorf("simulating the rename: %w", err)
	}
	step := result.Steps[len(result.Steps)-1]
	p.Stops.Quorate = step.Quorate
	p.Stops.Actions = append(p.Stops.Actions, step.Actions...)
	for _, r := range o.Resources {
		groupStops := slices.ContainsFunc(step.Actions, func(a whatif.Action) bool {
			return a.Group == snapshot.GroupKeyOf(r).String() && slices.Contains(stopping, a.Action)
		})
		if r.Namespace == p.Namespace && (groupStops || stops[r.Name]) && isRunning(r) {
			p.record.Restarts = append(p.record.Restarts, r.Name)
		}
	}
	slices.Sort(p.record.Restarts)
	p.record.Restarts = slices.Compact(p.record.Restarts)
	return nil
}

// stoppedResources returns the renamed resource, those that have its name in their parameters, and their dependents.
func (p *Plan) stoppedResources(o *snapshot.Objects, old *v1alpha1.Resource) map[string]bool {
	stops := map[string]bool{}
	for _, subject := range p.Subjects {
		r := subject.(*v1alpha1.Resource)
		edited := r.DeepCopy()
		p.record.retarget(edited)
		if r.Name == old.Name || fingerprint(r) != fingerprint(edited) {
			for _, name := range append(whatif.Dependents(r, o.Resources), r.Name) {
				stops[name] = true
			}
		}
	}
	return stops
}

// fingerprint changes with every edit for which an agent restarts the resource.
func fingerprint(r *v1alpha1.Resource) string {
	spec, _ := json.Marshal(&r.Spec) // an API object always encodes, to a JSON object
	sum, _ := lifecycle.Fingerprint("", spec, "")
	return sum
}

func isRunning(r *v1alpha1.Resource) bool {
	runs := func(state v1alpha1.ResourceState) bool {
		return state != "" && state != v1alpha1.ResourceOffline && state != v1alpha1.ResourceFailed
	}
	if len(r.Status.Members) > 0 {
		return slices.ContainsFunc(r.Status.Members, func(m v1alpha1.ResourceMember) bool { return runs(m.State) })
	}
	return runs(r.Status.State)
}
