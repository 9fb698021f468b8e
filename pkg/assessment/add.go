package assessment

import (
	"cmp"
	"slices"
)

// Add merges the findings of checks that the caller has made into the report.
func (r *Report) Add(findings ...Finding) {
	*r = Report{Cluster: r.Cluster, Findings: append(r.Findings, findings...)}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int { return cmp.Compare(badness(b.Result), badness(a.Result)) })
	r.count()
}
