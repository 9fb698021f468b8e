package overview

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// AdoptionAnnotation is on a group until `create service` or `create vm` has taken over its workload.
const AdoptionAnnotation = "quorate.io/adoption"

func adoptionFindings(o *snapshot.Objects, g *v1alpha1.ResourceGroup) []Finding {
	if g.Annotations[AdoptionAnnotation] == "" {
		return nil
	}
	const message = "`create service` or `create vm` is unfinished"
	return []Finding{aboutGroup(o, g).has(problem.Group.Find("AdoptionUnfinished"), message)}
}
