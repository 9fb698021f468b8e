// Package neighbours tells a type which other resources run on this host, so that it does not take one of them for a stray copy.
package neighbours

import (
	"encoding/json"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// Any reports whether another resource that may be active on this host matches. A record that cannot be read matches, because
// overlooking a stray copy is better than stopping a resource that runs by right.
//
// Call it after the observation that suggests a stray copy: a resource is recorded before anything of it starts.
func Any(inst *resourcetype.Instance, matches func(*v1alpha1.ResourceSpec) bool) bool {
	records, damaged := runstate.At(inst.RunDir).Resources()
	return len(damaged) > 0 || slices.ContainsFunc(records, func(r *runstate.Resource) bool {
		if r.Resource.UID == inst.Resource.UID || !r.Live() {
			return false
		}
		var other v1alpha1.ResourceSpec
		return json.Unmarshal(r.Spec, &other) != nil || matches(&other)
	})
}
