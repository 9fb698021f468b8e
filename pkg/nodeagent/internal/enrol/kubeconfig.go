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

// kubeconfig is the credential of a Lease witness, as it was last read.
type kubeconfig struct {
	ref     v1alpha1.SecretReference
	content []byte
	// at is when it was read, tried when it was last asked for.
	at, tried time.Duration
}

// refreshKubeconfig reads the credential of a Lease witness again from time to time. Without an answer the one that is known stays.
func (e *Enroller) refreshKubeconfig(ctx context.Context, w *apicache.Reader, q *v1alpha1.QuorumConfig) {
	if q == nil || q.Spec.Witness == nil || q.Spec.Witness.Lease == nil {
		e.kubeconfig = kubeconfig{}
		e.cfg.Problems.SetOne(state.ProblemKubeconfig, "", "")
		return
	}
	c, ref := &e.kubeconfig, q.Spec.Witness.Lease.KubeconfigSecretRef
	if before := e.Settings(); c.content == nil && before != nil && before.Witness != nil {
		c.content = before.Witness.Kubeconfig // of an agent before this one
	}
	if c.tried != 0 && ref == c.ref && e.cfg.Now() < max(c.at+keyRefresh, c.tried+keyRetry) {
		return
	}
	e.syncAgainIn(keyRefresh)
	c.tried = e.cfg.Now()
	content, err := readKubeconfig(ctx, w, ref)
	if err != nil {
		e.cfg.Problems.SetOne(state.ProblemKubeconfig, ref.Namespace+"/"+ref.Name, err.Error())
		e.syncAgainIn(keyRetry)
		return
	}
	e.cfg.Problems.SetOne(state.ProblemKubeconfig, "", "")
	c.ref, c.content, c.at = ref, content, c.tried
}

// readKubeconfig reads the credential of a Lease witness from its Secret.
func readKubeconfig(ctx context.Context, w *apicache.Reader, ref v1alpha1.SecretReference) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, w.Timeout(apicache.DirectTimeout))
	defer cancel()
	var secret kube.Secret
	if err := w.Server.Get(ctx, kube.Key{Namespace: ref.Namespace, Name: ref.Name}, &secret); err != nil {
		return nil, fmt.Errorf("reading the witness's kubeconfig from Secret %s/%s: %w", ref.Namespace, ref.Name, err)
	}
	content := secret.Data[kubeconfigInSecret]
	if len(content) == 0 {
		return nil, fmt.Errorf("the Secret %s/%s has no data key %q, which a Lease witness needs", ref.Namespace, ref.Name, kubeconfigInSecret)
	}
	return content, nil
}
