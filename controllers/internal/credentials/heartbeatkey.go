package credentials

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/keyid"
	"github.com/quorate/quorate/internal/pki"
)

const (
	// rotatingAnnotation marks a Secret whose previous key the manager has to remove.
	rotatingAnnotation = "quorate.io/rotating"
	// reloadDelay lets the API server load a revocation before there is a new key to read.
	reloadDelay = 2 * time.Second

	currentKey, previousKey = "key", "previous"
	keySize                 = 32
)

// rotateHeartbeatKey takes the next step in replacing a key that a revoked host knows, and reports whether more steps follow.
//
// Each step waits until every node, even one that is down, has the current key. A node with no key in common with its peers needs
// the API server to catch up, and after a cold start the API server may need that node's vote.
func (h *hosts) rotateHeartbeatKey(ctx context.Context, cluster *v1alpha1.Cluster, nodes []v1alpha1.Node, revokedAt time.Time) (bool, error) {
	ref := cluster.Spec.Heartbeat.KeySecretRef
	var secret corev1.Secret
	if err := h.api.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, &secret); err != nil {
		return false, fmt.Errorf("reading the heartbeat key: %w", err)
	}
	needsNewKey := !revokedAt.IsZero()
	if !needsNewKey && !metav1.HasAnnotation(secret.ObjectMeta, rotatingAnnotation) {
		return false, nil
	}
	current := secret.Data[currentKey]
	if len(current) == 0 {
		return false, fmt.Errorf("the heartbeat key's Secret %s/%s has no data key %q", ref.Namespace, ref.Name, currentKey)
	}
	if !allHaveKey(cluster.Name, nodes, current) || h.now().Sub(revokedAt) < reloadDelay {
		return true, nil
	}
	if needsNewKey {
		next := make([]byte, keySize)
		_, _ = rand.Read(next) // it never fails
		secret.Data[currentKey], secret.Data[previousKey] = next, current
		metav1.SetMetaDataAnnotation(&secret.ObjectMeta, rotatingAnnotation, "true")
	} else {
		delete(secret.Data, previousKey)
		delete(secret.Annotations, rotatingAnnotation)
	}
	if err := h.client.Update(ctx, &secret); err != nil {
		return true, fmt.Errorf("rotating the heartbeat key: %w", err)
	}
	return needsNewKey, pki.UpdateMembers(ctx, h.dir, func(m *pki.Members) error {
		m.RevokedAt = time.Time{}
		return nil
	})
}

// allHaveKey skips a node whose agent has never reported, which needs the API server in any case.
func allHaveKey(cluster string, nodes []v1alpha1.Node, key []byte) bool {
	id := fmt.Sprintf("%08x", keyid.Of(key))
	return !slices.ContainsFunc(nodes, func(n v1alpha1.Node) bool {
		return n.Spec.ClusterName == cluster && n.Status.Agent != nil && !slices.Contains(n.Status.Agent.HeartbeatKeys, id)
	})
}
