// Package position orders the states of a standalone API's data, so that data which went back can be recognised (O68).
package position

import (
	"cmp"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Annotation replaces the Cluster's creation time as the History once an operator has accepted older data.
const Annotation = "quorate.io/data-history"

// Position is a state of the data. The zero Position is before all others.
type Position struct {
	// History is the Unix time at which the revisions last started again or fell with an operator's consent.
	History int64 `json:"history"`
	// Revision is etcd's.
	Revision int64 `json:"revision"`
}

// Of returns the position of data that has this Cluster and these resource versions.
func Of(cluster metav1.Object, versions ...string) Position {
	accepted, _ := strconv.ParseInt(cluster.GetAnnotations()[Annotation], 10, 64) // 0 without the annotation
	p := Position{History: max(0, accepted, cluster.GetCreationTimestamp().Unix())}
	for _, version := range versions {
		if revision, err := strconv.ParseInt(version, 10, 64); err == nil {
			p.Revision = max(p.Revision, revision)
		}
	}
	return p
}

// Before reports whether p is older than other.
func (p Position) Before(other Position) bool {
	return cmp.Or(cmp.Compare(p.History, other.History), cmp.Compare(p.Revision, other.Revision)) < 0
}
