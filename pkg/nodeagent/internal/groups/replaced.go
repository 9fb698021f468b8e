package groups

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// confirmReplacements returns an error if the cache shows another object in place of a resource on this node, and the API server does
// not agree. After a recovery, the cache can show the Cluster's id before it shows the resources' identities (O31).
func (rec *Reconciler) confirmReplacements(ctx context.Context, w *apicache.Reader, g *v1alpha1.ResourceGroup) error {
	if w.FromJournal || g.Status.OriginalUID == "" {
		return nil
	}
	for _, report := range rec.cfg.Monitor.Named(g.Namespace, g.Name) {
		for _, r := range report.Resources {
			key := kube.Key{Namespace: g.Namespace, Name: r.Name}
			cached, err := w.Resource(key)
			if err != nil {
				return err
			}
			if cached == nil || cached.Identity() == r.UID {
				continue
			}
			current, err := w.FreshResource(ctx, key)
			if err != nil {
				return err
			}
			if current != nil && current.Identity() == r.UID {
				return fmt.Errorf("the cached Resource %s is outdated", key)
			}
		}
	}
	return nil
}
