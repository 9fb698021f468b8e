package overview

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// AdoptionAnnotation is on a group until `create service` has taken over its service.
const AdoptionAnnotation = "quorate.io/adoption"

func adoptionFindings(o *snapshot.Objects, g *v1alpha1.ResourceGroup) []Finding {
	if g.Annotations[AdoptionAnnotation] == "" {
		return nil
	}
	return []Finding{aboutGroup(o, g).has(problem.Group.Find("AdoptionUnfinished"), "`create service` is unfinished")}
}
