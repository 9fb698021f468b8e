package publish

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
)

// withholdOnline clears AllOnline where it would mislead the manager. The flag stays set when a
// resource fails later, but after a large failover the manager takes it to confirm the statuses of the previous owner (J8).
func (p *Publisher) withholdOnline(w *apicache.Reader, reports []monitor.GroupReport) {
	for i := range reports {
		report := &reports[i]
		if !report.AllOnline {
			continue
		}
		wronglyOnline := func(r *v1alpha1.Resource) bool {
			online := func(at int) bool { return report.Resources[at].State == model.ResourceOnline }
			return snapshot.OnlineBefore(r, int64(report.Running)) && !contains(*report, r.Identity(), online)
		}
		resources, err := w.Resources(kube.Key{Namespace: report.Group.Namespace, Name: report.Group.Name})
		if err != nil || slices.ContainsFunc(resources, wronglyOnline) {
			report.AllOnline = false
			p.nodes.AddAfter(p.cfg.NodeName, passingDelay) // by then the resource may have its own status
		}
	}
}
