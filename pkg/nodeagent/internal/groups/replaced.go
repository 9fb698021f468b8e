package groups

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// confirmSetbacks returns an error if the cache lacks a resource that is on this node, or shows an earlier spec of it, and the API server
// does not agree. The cache can lag behind a recovery (O31), and behind the copy of a session that has just ended. It must stop
// nothing then (S8).
func (rec *Reconciler) confirmSetbacks(ctx context.Context, w *apicache.Reader, g *v1alpha1.ResourceGroup, before *state.Applied) error {
	if w.FromJournal || rec.loop.running[g.Identity()] == 0 {
		return nil
	}
	for _, report := range rec.cfg.Monitor.Named(g.Namespace, g.Name) {
		for i := range report.Resources {
			r := &report.Resources[i]
			if err := rec.confirmSetback(ctx, w, kube.Key{Namespace: g.Namespace, Name: r.Name}, r.UID, before.Generations[r.UID]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (rec *Reconciler) confirmSetback(ctx context.Context, w *apicache.Reader, key kube.Key, uid string, applied int64) error {
	cached, err := w.Resource(key)
	if err != nil {
		return err
	}
	known := cached != nil && cached.Identity() == uid
	if known && cached.Generation >= applied {
		return nil
	}
	current, err := w.FreshResource(ctx, key)
	if err != nil {
		return err
	}
	exists := current != nil && current.Identity() == uid
	if exists && (!known || apicache.AsCached(current).GetGeneration() > cached.Generation) {
		return fmt.Errorf("the cached Resource %s is outdated", key)
	}
	return w.ConfirmCluster(ctx, rec.cfg.Cluster)
}

// aheadOfJournal reports whether the group has a resource on this node that a session's copy lacks. Nothing is deleted in a session, so
// the copy is the older one: the agent was restarted before it had stored the new resource.
func (rec *Reconciler) aheadOfJournal(w *apicache.Reader, g *v1alpha1.ResourceGroup, a *v1alpha1.Assignment) bool {
	if !w.FromJournal || int64(rec.loop.running[g.Identity()]) != a.Epoch { // a new decision applies in any case
		return false
	}
	unknown := func(r lifecycle.ResourceReport) bool {
		copied, err := w.Resource(kube.Key{Namespace: g.Namespace, Name: r.Name})
		missing := copied == nil || copied.Identity() != r.UID // a recovery creates a resource before it restores its identity
		return err == nil && missing && r.State != model.ResourceOffline
	}
	return slices.ContainsFunc(rec.cfg.Monitor.Named(g.Namespace, g.Name), func(report monitor.GroupReport) bool {
		return slices.ContainsFunc(report.Resources, unknown)
	})
}
