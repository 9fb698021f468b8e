package publish

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/version"
)

// provisioned returns the status.provisioned to write after before. It never returns to false. Older agents would erase the
// field, and older CRDs refuse it, so it needs functional level 3.
func provisioned(w *apicache.Reader, r *v1alpha1.Resource, before, now *v1alpha1.ResourceStatus) bool {
	if r.Status.Provisioned || before.Provisioned {
		return true
	}
	wasOnline := before.OnlineSince != nil || now.OnlineSince != nil
	if !wasOnline {
		return false
	}
	g, err := w.Group(kube.Key{Namespace: r.Namespace, Name: r.Spec.GroupName})
	if err != nil || g == nil {
		return false
	}
	c, err := w.Cluster(g.Spec.ClusterName)
	return err == nil && c != nil && c.Status.FunctionalLevel >= version.Level3
}
