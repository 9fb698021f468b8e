package overview

import (
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// RollAnnotation is on the Cluster while a roll is unfinished.
const RollAnnotation = "quorate.io/roll"

func rollFindings(o *snapshot.Objects) []Finding {
	if o.Cluster == nil || o.Cluster.Annotations[RollAnnotation] == "" {
		return nil
	}
	const message = "a roll is running or was interrupted; no group fails over to the host that it has drained"
	return []Finding{aboutCluster(o).has(problem.Cluster.Find("RollUnfinished"), message)}
}
