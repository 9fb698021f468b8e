package publish

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/snapshot"
)

// JournalReport is what this agent would write to the API server: its own status without the view, and the statuses of the resources
// that it may write (S5). It updates before, the resource statuses last reported.
func (p *Publisher) JournalReport(o *Observation, before map[string]v1alpha1.ResourceStatus) *autonomy.Report {
	r := &autonomy.Report{Agent: snapshot.WithoutBacklogs(AgentStatus(o)), Detect: o.Snapshot.Detect.Round(time.Millisecond)}
	r.Agent.View, r.Agent.Journal = nil, nil
	for i := range o.Reports {
		report := &o.Reports[i]
		for at := range report.Resources {
			resource := &report.Resources[at]
			said := before[resource.UID]
			epoch := p.StatusEpoch(report, &said)
			if epoch == 0 {
				continue
			}
			generation := said.ObservedGeneration
			if applied, known := p.cfg.Source.Applied(report.Group.UID); known && applied.Generations[resource.UID] != 0 {
				generation = applied.Generations[resource.UID]
			}
			status := p.statusOf(resource, report.Group.Name, epoch, generation, said)
			before[resource.UID] = status
			status.Checkpoint = p.waitingCheckpoint(resource.UID)
			r.Resources = append(r.Resources, autonomy.ResourceReport{UID: resource.UID, Status: status})
		}
	}
	return r
}
