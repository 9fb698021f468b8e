package enrol

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// kubeconfigInSecret is the data key of the Secret that a Lease witness names.
const kubeconfigInSecret = "kubeconfig"

// secretEntry is one data key of a Secret.
type secretEntry struct {
	v1alpha1.SecretReference
	key string
}

// witnessSecret is the credential of the witness, as it was last read.
type witnessSecret struct {
	entry   secretEntry
	content []byte
	// due is when it is read again.
	due time.Duration
}

// credentials returns the secret parts of the settings. While the witness's Secret cannot be read, the credential in the known
// settings stays in use, but an arbiter's key is never sent to another URL.
func (e *Enroller) credentials(ctx context.Context, w *apicache.Reader, q *v1alpha1.QuorumConfig, known *state.Settings) state.Credentials {
	var spec v1alpha1.Witness
	if q != nil && q.Spec.Witness != nil {
		spec = *q.Spec.Witness
	}
	var before state.WitnessSettings
	if known != nil && known.Witness != nil {
		before = *known.Witness
	}
	c := state.Credentials{Keys: e.keys}
	switch {
	case spec.Lease != nil:
		c.Kubeconfig = e.refreshWitnessSecret(ctx, w, secretEntry{spec.Lease.KubeconfigSecretRef, kubeconfigInSecret}, before.Kubeconfig)
	case spec.Arbiter != nil:
		if before.URL != spec.Arbiter.URL {
			before.Key = nil
		}
		c.ArbiterKey = e.refreshWitnessSecret(ctx, w, secretEntry{spec.Arbiter.KeySecretRef, spec.Arbiter.KeyName}, before.Key)
	default:
		e.witnessSecret = witnessSecret{}
		e.cfg.Problems.SetOne(state.ProblemKubeconfig, "", "")
	}
	return c
}

// refreshWitnessSecret reads the entry again from time to time. It returns the last content that it has read, or else stored.
func (e *Enroller) refreshWitnessSecret(ctx context.Context, w *apicache.Reader, entry secretEntry, stored []byte) []byte {
	s, now := &e.witnessSecret, e.cfg.Now()
	if s.entry != entry {
		*s = witnessSecret{entry: entry}
	}
	if now >= s.due {
		if content, err := entry.read(ctx, w); err != nil {
			if hasCopy := s.content != nil || stored != nil; !hasCopy || !apicache.IsOutage(err) {
				p := apicache.SecretProblem(state.ProblemKubeconfig, entry.Namespace+"/"+entry.Name, err)
				e.cfg.Problems.Set(p.Reason, []v1alpha1.AgentProblem{p})
			}
			s.due = now + keyRetry
		} else {
			e.cfg.Problems.SetOne(state.ProblemKubeconfig, "", "")
			s.content, s.due = content, now+keyRefresh
		}
	}
	e.syncAgainIn(s.due - now)
	if s.content == nil {
		return stored
	}
	return s.content
}

func (s secretEntry) read(ctx context.Context, w *apicache.Reader) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, w.Timeout(apicache.DirectTimeout))
	defer cancel()
	var secret kube.Secret
	if err := w.Server.Get(ctx, kube.Key{Namespace: s.Namespace, Name: s.Name}, &secret); err != nil {
		return nil, fmt.Errorf("reading the witness's credential from Secret %s/%s: %w", s.Namespace, s.Name, err)
	}
	content := secret.Data[s.key]
	if len(content) == 0 {
		return nil, fmt.Errorf("the Secret %s/%s has no data key %q, which the witness needs", s.Namespace, s.Name, s.key)
	}
	return content, nil
}
