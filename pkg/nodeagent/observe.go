package nodeagent

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/snapshot"
)

func sortReports(reports []monitor.GroupReport) {
	slices.SortFunc(reports, func(x, y monitor.GroupReport) int {
		if x.Group.Namespace == y.Group.Namespace { // the same order, without building two strings
			return strings.Compare(x.Group.Name, y.Group.Name)
		}
		return strings.Compare(x.Group.String(), y.Group.String())
	})
}

// observe gathers what statuses are made of.
func (a *agent) observe() *publish.Observation {
	o := &publish.Observation{
		Version: a.opts.Version, BootID: a.bootID, Snapshot: a.member.Snapshot(), Guards: a.guards.Get(), Scheduling: a.scheduling, Reports: a.publisher.GroupReports(),
		Problems: a.problems.List(), Boot: a.boot,
		Host: a.api.HostFacts(a.scanner.Scanned()),
	}
	o.Assignments = a.gate.Current()
	o.Host.CertificateExpiry, o.Host.WitnessCertificateExpiry = a.api.certificates.Expiries()
	o.APIError, o.PeerAPIErrors = a.api.LastError(), a.api.relay.Errors()
	sortReports(o.Reports)
	o.Interfaces, o.Disks, o.Images = a.scanner.Inventory()
	o.Unused = a.unused.Without(o.Disks)
	o.StorageTest, o.Instances = a.diskTest.Report(), a.promotions.Report()
	o.Interfaces = a.reach.Annotate(o.Interfaces)
	o.CanFence, o.Fencings, o.Confirmations = a.fencer.Report()
	o.Clearings, o.Forcing, o.Shutdown = a.clearer.Report(), a.forcer.Report(), a.shutdown.Status(o.Snapshot)
	o.Fingerprints = a.readiness.Report()
	o.AlertTest = a.alerts.TestResults()
	return o
}

// apiObjects are what the API server shows; empty before it was ever reached.
func (a *agent) apiObjects() (*snapshot.Objects, error) {
	w := a.ownObjects()
	if w == nil {
		return &snapshot.Objects{Name: a.opts.Cluster}, nil
	}
	return apicache.Objects(w, a.opts.Cluster)
}

// journalReport is what this agent would write to the API server: its own status without the view, and the statuses of the resources that
// it may speak of (S5). before is what it has said, and is brought up to date.
func (a *agent) journalReport(before map[string]v1alpha1.ResourceStatus) *autonomy.Report {
	o := a.observe()
	o.Reports = a.monitor.Reports()
	sortReports(o.Reports)
	return a.publisher.JournalReport(o, before)
}
