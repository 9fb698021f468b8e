package overview

import "github.com/quorate/quorate/pkg/snapshot"

// RollAnnotation is on the Cluster while a roll is unfinished.
const RollAnnotation = "quorate.io/roll"

func rollFindings(o *snapshot.Objects) []Finding {
	if o.Cluster == nil || o.Cluster.Annotations[RollAnnotation] == "" {
		return nil
	}
	return []Finding{{
		Severity: Notice, Kind: "Cluster", Name: o.Name, Reason: "RollUnfinished",
		Message: "a roll is running or was interrupted; no group fails over to the host that it has drained",
		Next:    "if it was interrupted, repeat it with --continue, or run: kubectl quorate roll --abort",
	}}
}
