package alerts

import (
	"context"
	"errors"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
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
	reports := n.peers.reports(s)
	reports[s.Self.ID] = n.cfg.Report()
	for _, node := range s.Settings.Nodes {
		unheard := reports[node.ID] == nil || now.Sub(n.peers.of(node.ID).heard) > noteLifetime
		if node.ID != s.Self.ID && s.View.Has(node.ID) && unheard {
			known.Doubt = "the agent of " + node.Name + " has not reported to this host"
		}
	}
	recompute(o, s, reports, now)
	backdate(o, now, s.Installed)
	return known
}

// backdate gives the changes that recompute has found the time of the view. It has dated them now, and would do so
// again at each call.
func backdate(o *snapshot.Objects, now, installed time.Time) {
	correct := func(at *metav1.Time) {
		if at.Unix() == now.Unix() {
			at.Time = installed
		}
	}
	corrected := func(conditions []metav1.Condition) []metav1.Condition {
		conditions = slices.Clone(conditions)
		for i := range conditions {
			correct(&conditions[i].LastTransitionTime)
		}
		return conditions
	}
	for _, n := range o.Nodes {
		n.Status.Conditions = corrected(n.Status.Conditions)
		n.Status.UngracefulExits = slices.Clone(n.Status.UngracefulExits)
		for i := range n.Status.UngracefulExits {
			correct(&n.Status.UngracefulExits[i])
		}
	}
	for _, g := range o.Groups {
		g.Status.Conditions = corrected(g.Status.Conditions)
	}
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
