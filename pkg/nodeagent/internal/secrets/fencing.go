package secrets

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// fencingSecrets returns the Secrets that this host needs to fence the other nodes of its cluster.
func fencingSecrets(w *apicache.Reader, cluster string, self *state.Settings) ([]v1alpha1.SecretReference, error) {
	nodes, err := w.Nodes()
	if err != nil {
		return nil, err
	}
	var refs []v1alpha1.SecretReference
	for _, n := range nodes {
		if n.Spec.ClusterName != cluster || self != nil && n.Name == self.NodeName {
			continue
		}
		for i := range n.Spec.Fencing {
			for _, d := range n.Spec.Fencing[i].AllDevices() {
				if d.SecretRef != nil {
					refs = append(refs, *d.SecretRef)
				}
			}
		}
	}
	return refs, nil
}
