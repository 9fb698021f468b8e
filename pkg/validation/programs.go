package validation

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/quorate/quorate/api/v1alpha1"
)

// The kernel gives out no less than a millisecond in a hundred. Less memory than this is a mistake in the unit: 512m is half a byte.
const (
	leastMilliCPU = 10
	leastMemory   = 1 << 20
)

// programs refuses what no host can give an application, a container or a service.
func programs(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		switch spec := &r.Spec; {
		case spec.GenericApplication != nil:
			return tooTight(r, "spec.genericApplication.limits", spec.GenericApplication.Limits)
		case spec.Container != nil:
			return tooTight(r, "spec.container.limits", spec.Container.Limits)
		case spec.GenericService != nil && spec.GenericService.UseNetworkName &&
			!s.reaches(r, func(p *v1alpha1.Resource) bool { return p.Spec.NetworkName != nil }):
			return aboutResource(r, "spec.genericService.useNetworkName", s.lacking(r),
				"the unit can use its group's network name only if the resource depends on a NetworkName: add one to spec.dependsOn"), true
		}
		return Finding{}, false
	})
}

func tooTight(r *v1alpha1.Resource, field string, l *v1alpha1.Limits) (Finding, bool) {
	// By value: a quantity that is printed is changed, and the object is shared.
	refuse := func(name string, q resource.Quantity, advice string) (Finding, bool) {
		return aboutResource(r, field+"."+name, v1alpha1.ReasonInvalid, fmt.Sprintf("a limit of %s is too low to run a process: set at least %s", &q, advice)), true
	}
	switch {
	case l == nil:
	case l.CPU != nil && !l.CPU.IsZero() && l.CPU.MilliValue() < leastMilliCPU:
		return refuse("cpu", *l.CPU, "10m, a hundredth of a CPU")
	case l.Memory != nil && !l.Memory.IsZero() && l.Memory.Value() < leastMemory:
		return refuse("memory", *l.Memory, "1Mi (Mi means mebibytes; m means thousandths of a byte)")
	}
	return Finding{}, false
}
