package alerts

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// State returns the objects with the statuses from which this host would notify. They need no API server.
func (n *Notifier) State(ctx context.Context) (*hostview.State, error) {
	answer := make(chan *hostview.State, 1)
	select {
	case n.work <- func() { answer <- n.currentState(time.Now()) }:
	case <-ctx.Done():
	}
	select {
	case known := <-answer:
		if known == nil {
			return nil, errors.New("this host has no copy of the cluster's state yet")
		}
		return known, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (n *Notifier) currentState(now time.Time) *hostview.State {
	w, s := n.cfg.Objects(), n.cfg.Snapshot()
	if w == nil || s.Settings == nil {
		return nil
	}
	o, err := apicache.Objects(w, n.cfg.Cluster)
	if err != nil || o.Cluster == nil {
		return nil
	}
	known := &hostview.State{Node: n.cfg.NodeName, Objects: o}
	if !quorate(s) {
		known.Doubt = n.cfg.NodeName + " is leaving the cluster"
		for _, f := range n.withoutQuorum(o, s) {
			known.Doubt = f.Message
		}
		return known
	}
	live := n.live(s)
	for _, node := range s.Settings.Nodes {
		unheard := live.Reports[node.ID] == nil || now.Sub(n.peers.of(node.ID).heard) > noteLifetime
		if node.ID != s.Self.ID && s.View.Has(node.ID) && unheard {
			known.Doubt = "the agent of " + node.Name + " has not reported to this host"
		}
	}
	// Nothing stores these statuses, so the changes in them date from the view.
	opts := derive.Options{Now: now, ChangedAt: s.Installed, AcceptedSpecs: true}
	known.Objects = derive.All(derive.Overlay(o, live), opts)
	return known
}

// live returns this host's view and the members' reports. The host must have quorum.
func (n *Notifier) live(s *state.Snapshot) derive.Live {
	reports := n.peers.reports(s)
	reports[s.Self.ID] = n.cfg.Report()
	view := state.LiveView(s, func(id model.NodeID) bool {
		return reachesAPI(s, id) || !s.AnyReachesAPI() // an outage is one alert, not one for each host
	})
	return derive.Live{Node: s.Settings.NodeName, View: view, Reports: reports}
}

func reachesAPI(s *state.Snapshot, id model.NodeID) bool {
	peer, _ := s.Peer(id)
	return peer.ReachesAPI || id == s.Self.ID && s.ReachesAPI
}

// standalone reports whether the cluster runs its own API server. Each of its hosts then answers the command line.
func standalone(w *apicache.Reader) bool {
	g, _ := w.Group(kube.Key{Namespace: v1alpha1.SystemNamespace, Name: snapshot.ControlPlaneGroup})
	return g != nil && snapshot.IsControlPlane(g)
}

// exchangeReports reports whether a peer waits for this host's report, or still has to hear that its own is not needed.
func (p peers) exchangeReports(now time.Time) bool {
	for _, other := range p {
		waits := other.WantsReport && now.Sub(other.heard) <= noteLifetime
		if waits || other.report != nil {
			return true
		}
	}
	return false
}
