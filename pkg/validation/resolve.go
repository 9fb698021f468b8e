package validation

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// maxSuspects is how many simultaneous changes in one group are tried one by one. More are refused together.
const maxSuspects = 16

// Resolve decides which specs are in effect. It validates the specs as written, undoes the changes that cause an error, and repeats
// until no error is caused by a change. An undone edit falls back to status.accepted, which is validated like any other spec: a
// withdrawn permission applies to it too.
func Resolve(o *snapshot.Objects) *Resolution {
	v := &Resolution{groups: map[model.GroupKey]*Refusal{}, resources: map[model.GroupKey]*Refusal{}, byGroup: map[model.GroupKey][]*Refusal{}}
	for {
		s := newScope(v.Objects(o))
		s.undone = v.resources
		v.Findings = s.check()
		if _, bad := FirstError(v.Findings.all); !bad || !v.refuseInvalid(s) && !v.refuseHarmful(s) {
			return v
		}
	}
}

// edited reports whether the spec differs from the accepted one in more than desiredState.
func edited(r *v1alpha1.Resource, last *v1alpha1.AcceptedResource) bool {
	spec := last.Spec
	spec.DesiredState = r.Spec.DesiredState
	return !equality.Semantic.DeepEqual(&spec, &r.Spec)
}

// everPlaced reports whether the group has had an owner. Until then it starts only as a whole.
func everPlaced(g *v1alpha1.ResourceGroup) bool {
	return placed(g) || g.Status.Assignment != nil && g.Status.Assignment.Epoch > 0
}

// undo says how the pending change of a resource can be undone; nil if it has none, or if there is nothing to return to.
func (s *scope) undo(r *v1alpha1.Resource) *Refusal {
	last := snapshot.LastAccepted(r)
	if last == nil {
		// To leave out a resource that a host has run would stop it.
		if g := s.groups[snapshot.GroupKeyOf(r)]; g == nil || !everPlaced(g) || r.Status.Epoch != 0 || len(r.Status.Members) > 0 {
			return nil
		}
		return &Refusal{LeftOut: true}
	}
	if s.groups[model.GroupKey{Namespace: r.Namespace, Name: last.Spec.GroupName}] == nil || !edited(r, last) {
		return nil
	}
	fallback := *last
	fallback.Spec.DesiredState = r.Spec.DesiredState
	return &Refusal{fallback: &fallback}
}

func (v *Resolution) refuse(r *v1alpha1.Resource, refusal *Refusal, why Finding) {
	refusal.Finding = why
	v.resources[nameOf(r)] = refusal
	group := snapshot.GroupKeyOf(v.Resource(r))
	v.byGroup[group] = append(v.byGroup[group], refusal)
}

// refuseInvalid undoes the changes of objects that have an error themselves, and reports whether there were any.
func (v *Resolution) refuseInvalid(s *scope) (refused bool) {
	for _, g := range s.Groups {
		key := snapshot.Key(g)
		found := v.Findings.OfGroup(key)
		if i := slices.IndexFunc(found, aboutGroupSpec); i >= 0 && !equality.Semantic.DeepEqual(&g.Spec, &snapshot.AsLastAccepted(g).Spec) {
			v.groups[key] = &Refusal{Finding: found[i]}
			v.byGroup[key], refused = append(v.byGroup[key], v.groups[key]), true
		}
	}
	for _, r := range s.Resources {
		if !s.refused[nameOf(r)] || v.OfResource(r) != nil {
			continue
		}
		if refusal := s.undo(r); refusal != nil {
			if found, bad := v.Findings.resourceError(r, s.mayMissDependency(r, refusal)); bad {
				v.refuse(r, refusal, found)
				refused = true
			}
		}
	}
	return refused
}

// mayMissDependency reports whether a change takes effect although it names an absent dependency: an alternative in anyOf is there,
// or the resource is the first of a dependency tree to move to another group.
func (s *scope) mayMissDependency(r *v1alpha1.Resource, undo *Refusal) bool {
	return !s.stranded(r, map[string]bool{}) || !undo.LeftOut && undo.fallback.Spec.GroupName != r.Spec.GroupName
}

// refuseHarmful undoes changes that are valid by themselves but make their group or another of its resources invalid, such as
// possibleOwners that exclude those of a sibling. It reports whether there were any.
func (v *Resolution) refuseHarmful(s *scope) (refused bool) {
	for _, g := range s.Groups {
		members := s.resources[snapshot.Key(g)]
		harm, bad := v.Findings.GroupError(g, members)
		if !bad || !everPlaced(g) {
			continue
		}
		for _, r := range s.culprits(g, members, harm) {
			v.refuse(r, s.undo(r), aboutResource(r, "spec", harm.Reason, "it conflicts with "+harm.Text()))
			refused = true
		}
	}
	return refused
}

// culprits are the changed members of a group that cause the error.
func (s *scope) culprits(g *v1alpha1.ResourceGroup, members []*v1alpha1.Resource, harm Finding) []*v1alpha1.Resource {
	suspects := slices.DeleteFunc(slices.Clone(members), func(r *v1alpha1.Resource) bool { return s.undo(r) == nil })
	causes := func(changes ...*v1alpha1.Resource) bool {
		alone := s.trialObjects(g, harm)
		for _, r := range members {
			switch undo := s.undo(r); {
			case undo == nil || slices.Contains(changes, r):
				alone.Resources = append(alone.Resources, r)
			case !undo.LeftOut:
				alone.Resources = append(alone.Resources, withSpec(r, undo.fallback))
			}
		}
		return slices.ContainsFunc(Check(alone).all, func(f Finding) bool {
			return !f.Warning && f.Kind == harm.Kind && f.Namespace == harm.Namespace && f.Name == harm.Name && f.Reason == harm.Reason
		})
	}
	if len(suspects) == 0 || causes() || !causes(suspects...) {
		return nil // the cause is outside the group
	}
	if len(suspects) <= maxSuspects {
		if guilty := slices.DeleteFunc(slices.Clone(suspects), func(r *v1alpha1.Resource) bool { return !causes(r) }); len(guilty) > 0 {
			return guilty
		}
	}
	return suspects
}

// trialObjects has the group without its resources. For an address conflict it also has the other groups with Private containers, since
// the possibleOwners of any member decide whether two of those can meet.
func (s *scope) trialObjects(g *v1alpha1.ResourceGroup, harm Finding) *snapshot.Objects {
	o := *s.Objects
	o.Groups, o.Resources = []*v1alpha1.ResourceGroup{g}, nil
	if harm.Reason != v1alpha1.ResourceReasonAddressInUse {
		return &o
	}
	for _, other := range s.Groups {
		if members := s.resources[snapshot.Key(other)]; other != g && slices.ContainsFunc(members, isPrivate) {
			o.Groups, o.Resources = append(o.Groups, other), append(o.Resources, members...)
		}
	}
	return &o
}
