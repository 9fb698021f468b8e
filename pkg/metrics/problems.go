package metrics

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

var problems = desc("quorate_problems", "Number of findings of `status` with this reason and severity; absent if none.",
	"cluster", "reason", "severity")

func problemSamples(o *snapshot.Objects, emit Emit) {
	counts := map[[2]string]float64{}
	for _, f := range overview.Of(o, overview.Options{Now: time.Now()}).Findings {
		counts[[2]string{f.Reason, string(f.Severity)}]++
	}
	for labels, count := range counts {
		emit(problems, count, o.Name, labels[0], labels[1])
	}
}

// of selects the objects of one cluster. It keeps all resources, which are found through their groups.
func (o *Objects) of(c *v1alpha1.Cluster) *snapshot.Objects {
	own := &snapshot.Objects{Name: c.Name, Cluster: c}
	for i := range o.Quorums {
		if o.Quorums[i].Name == c.Name {
			own.Quorum = &o.Quorums[i]
		}
	}
	for i := range o.Nodes {
		if o.Nodes[i].Spec.ClusterName == c.Name {
			own.Nodes = append(own.Nodes, &o.Nodes[i])
		}
	}
	for i := range o.Groups {
		if o.Groups[i].Spec.ClusterName == c.Name {
			own.Groups = append(own.Groups, &o.Groups[i])
		}
	}
	for i := range o.Resources {
		own.Resources = append(own.Resources, &o.Resources[i])
	}
	own.Sort()
	return own
}
