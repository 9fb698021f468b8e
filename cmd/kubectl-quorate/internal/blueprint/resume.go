package blueprint

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/snapshot"
)

func (f *Form) exists(object client.Object) bool { return operation.Find(f.objects, object) != nil }

// resume returns the result that completes an interrupted creation of a group, or nil. The group must contain nothing but what the
// form would create, and the last object must be missing.
func (f *Form) resume(wanted []client.Object) *Result {
	if len(wanted) == 0 || f.exists(wanted[len(wanted)-1]) {
		return nil
	}
	group, found := operation.Find(f.objects, wanted[0]).(*v1alpha1.ResourceGroup)
	if !found || group.DeletionTimestamp != nil {
		return nil
	}
	inGroup := func(r *v1alpha1.Resource) bool { return snapshot.GroupKeyOf(r) == snapshot.Key(group) }
	before := *f.objects
	before.Groups = slices.DeleteFunc(slices.Clone(before.Groups), func(g *v1alpha1.ResourceGroup) bool { return g == group })
	before.Resources = slices.DeleteFunc(slices.Clone(before.Resources), inGroup)
	result := f.Fill(&before, f.values).buildNew()
	if len(result.Errors) > 0 || !equality.Semantic.DeepEqual(result.defaulted.Groups[0].Spec, group.Spec) {
		return nil
	}
	for _, r := range f.objects.Resources {
		want := find(result.defaulted.Resources, r.Namespace, r.Name)
		asWanted := want != nil && r.DeletionTimestamp == nil && equality.Semantic.DeepEqual(want.Spec, r.Spec)
		if inGroup(r) && !asWanted {
			return nil
		}
	}
	result.resumed = true
	result.Warnings = append(result.Warnings, Problem{Message: operation.Describe(group) + " exists in part, so only the missing resources are created"})
	return result
}

// Undo returns the commands that stop and delete the result's group, or the resources that it adds to an existing one.
func (r *Result) Undo() []string {
	var commands []string
	for _, object := range slices.Backward(r.Objects) {
		switch object.(type) {
		case *v1alpha1.ResourceGroup:
			return []string{operation.DeleteCommand(object)}
		case *v1alpha1.Resource:
			commands = append(commands, operation.DeleteCommand(object))
		}
	}
	return commands
}

// deleteHint names the way out for a user who repeats a wizard after a mistake.
func deleteHint(object client.Object) string {
	switch object.(type) {
	case *v1alpha1.ResourceGroup, *v1alpha1.Resource:
		return ", or stop and remove it with `" + operation.DeleteCommand(object) + "`"
	case *v1alpha1.Cluster:
		return manual.Commands(", or complete it with `kubectl quorate create node` and `kubectl quorate create quorum`")
	}
	return ""
}
