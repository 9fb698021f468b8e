package blueprint

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestRepeatingCompletesAnInterruptedCreation(t *testing.T) {
	const undo = "kubectl quorate delete rg/x -n demo --cascade"
	for _, kind := range []string{"service", "file-share", "load-balancer", "postgresql", "replicated-disk"} {
		o := withUnusedDisks(cluster(t))
		form := change(t, o, kind)
		all := form.Plan(form.Build()).Created()
		o.Groups = append(o.Groups, all[0].(*v1alpha1.ResourceGroup))
		for i := 1; i < len(all); i++ {
			o.Sort()
			form = change(t, o, kind)
			r := form.Build()
			if len(r.Errors) > 0 || len(form.Plan(r).Created()) != len(all)-i || !slices.Equal(r.Undo(), []string{undo}) {
				t.Errorf("%s after %d objects: %+v, undo %q", kind, i, r.Errors, r.Undo())
			}
			if len(change(t, o, kind+" description=other").Build().Errors) == 0 {
				t.Errorf("%s has taken over another group", kind)
			}
			o.Resources = append(o.Resources, all[i].(*v1alpha1.Resource))
		}
		o.Sort()
		for _, again := range []string{kind, "application"} {
			if errs := change(t, o, again).Build().Errors; len(errs) == 0 || !strings.Contains(errs[0].Message, undo) {
				t.Errorf("%s over a complete %s: %+v", again, kind, errs)
			}
		}
	}
}
