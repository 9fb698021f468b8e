// Package livestatus derives the cluster's statuses on a host, from its view and the members' reports. It needs neither
// the manager nor the API server. The command line shows the result during an outage, and the notifier evaluates it.
package livestatus

import (
	"time"

	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/override"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Deriver is safe for concurrent use.
type Deriver struct {
	NodeName, Cluster string
	Snapshot          func() *state.Snapshot
	Store             *clusterstate.Store
	Exchange          *clusterstate.Exchange
}

// State returns the objects for the command line, and the reason why their statuses may be wrong, if there is one.
func (d *Deriver) State(now time.Time) (*hostview.State, error) {
	reader, members := d.Store.ObjectsOrStored(), d.Snapshot()
	if reader == nil || members.Settings == nil {
		return nil, clusterstate.ErrNoCopy
	}
	objects, err := apicache.Objects(reader, d.Cluster)
	if err != nil {
		return nil, err
	}
	if objects.Cluster == nil {
		return nil, clusterstate.ErrNoCopy
	}

	known := &hostview.State{Node: d.NodeName, Objects: objects}
	switch {
	case members.Quorate():
		d.Exchange.RequestReports()

		// Nothing stores these statuses, so the changes in them date from the view.
		var unheard model.NodeID
		known.Objects, unheard = d.Derive(objects, members, derive.Options{Now: now, ChangedAt: members.Installed})
		if unheard != 0 && d.Store.StatusesOutdated(reader) {
			known.Doubt = "the agent of " + state.NodeName(members.Settings, unheard) + " has not reported to this host"
		}
	case members.Leaving || members.Left:
		known.Doubt = d.NodeName + " is leaving the cluster"
	default:
		known.Silent, known.Doubt = override.Absence(members)
	}
	return known, nil
}

// Derive returns the objects with the statuses that a manager would write. The host must have quorum. unheard is a
// member without a current report, or 0.
func (d *Deriver) Derive(
	objects *snapshot.Objects, members *state.Snapshot, opts derive.Options,
) (derived *snapshot.Objects, unheard model.NodeID) {
	reports, unheard := d.Exchange.Reports(members)
	view := state.LiveView(members, func(id model.NodeID) bool {
		return members.NodeReachesAPI(id) || !members.AnyReachesAPI() // an outage is one problem, not one for each host
	})
	opts.AcceptedSpecs = true
	live := derive.Live{Node: members.Settings.NodeName, View: view, Reports: reports}
	return derive.All(derive.Overlay(objects, live), opts), unheard
}
