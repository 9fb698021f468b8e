package validation

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// The kernel gives out no less than a millisecond in a hundred. Less memory than this is a mistake in the unit: 512m is half a byte.
const (
	leastMilliCPU = 10
	leastMemory   = 1 << 20
)

// programs refuses what no host can give an application or a container.
func programs(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		return tooTight(r, s.describe(r))
	})
}

func tooTight(r *v1alpha1.Resource, d *typespec.Description) (Finding, bool) {
	// By value: a quantity that is printed is changed, and the object is shared.
	refuse := func(name string, q resource.Quantity, advice string) (Finding, bool) {
		return aboutResource(r, d.Type.Field+".limits."+name, v1alpha1.ReasonInvalid, fmt.Sprintf("a limit of %s is too low to run a process: set at least %s", &q, advice)), true
	}
	switch l := d.Limits; {
	case l == nil:
	case l.CPU != nil && !l.CPU.IsZero() && l.CPU.MilliValue() < leastMilliCPU:
		return refuse("cpu", *l.CPU, "10m, a hundredth of a CPU")
	case l.Memory != nil && !l.Memory.IsZero() && l.Memory.Value() < leastMemory:
		return refuse("memory", *l.Memory, "1Mi (Mi means mebibytes; m means thousandths of a byte)")
	}
	return Finding{}, false
}
