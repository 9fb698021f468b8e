package groups

import (
	"bytes"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// onlineResources has the metadata.generation at which each resource is online, by identity.
type onlineResources map[string]int64

// onlineOn returns the resources of a group that their statuses show online on a node. Those that cannot be read count as offline.
func onlineOn(w *apicache.Reader, group kube.Key, node string) onlineResources {
	online := onlineResources{}
	resources, _ := w.Resources(group)
	for _, r := range resources {
		if r.Status.State == v1alpha1.ResourceOnline && r.Status.Node == node {
			online[r.Identity()] = r.Status.ObservedGeneration
		}
	}
	return online
}

// justOnline returns the resources that another node ran until it released them a moment ago.
//
// The resources of a lost node do not count. Its kernel can answer for an address a little beyond the lease, or may have lost the guard,
// and the duplicate check covers both cases.
func (rec *Reconciler) justOnline(key kube.Key) onlineResources {
	if h := rec.loop.handOvers[key]; h != nil {
		return h.online
	}
	return nil
}

// markTakenOver sets TakenOver on the resources that were just online with their current specs. The mark outlasts the statuses that it
// came from, until the epoch or the spec changes.
func markTakenOver(d, before *monitor.GroupDesired, online onlineResources, generations map[string]int64) {
	for i := range d.Resources {
		r := &d.Resources[i]
		ranAt, ran := online[r.Resource.UID]
		marked := before.Epoch == d.Epoch && slices.ContainsFunc(before.Resources, func(old monitor.ResourceDesired) bool {
			return old.TakenOver && old.Resource == r.Resource && bytes.Equal(old.Spec, r.Spec)
		})
		r.TakenOver = marked || ran && ranAt == generations[r.Resource.UID]
	}
}
