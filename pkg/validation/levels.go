package validation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// aboveLevel refuses gated fields until the cluster's functional level allows them. A field that an earlier manager has already
// accepted gets only a warning, because refusing it would keep a running group from failing over.
func aboveLevel(s *scope) []Finding {
	level := s.FunctionalLevel()
	var found []Finding
	for _, r := range s.Resources {
		for _, gate := range s.describe(r).Gates {
			if gate.Level <= level {
				continue
			}
			f := aboutResource(r, gate.Field, v1alpha1.ResourceReasonFunctionalLevelTooLow, fmt.Sprintf(
				"older agents ignore this field, so it needs functional level %d, and the cluster is at %d: remove the field, or upgrade "+
					"all agents and wait for the level to rise (see the Cluster's condition Upgraded)", gate.Level, level))
			last := snapshot.LastAccepted(r)
			f.Warning = last != nil && slices.Contains(typespec.Describe(&last.Spec).Gates, gate)
			found = append(found, f)
		}
	}
	return found
}
