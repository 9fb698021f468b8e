package load

import (
	"context"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/apiservers"
)

// writeProbe finds out whether the API server refuses writes because etcd is full, which neither a read nor a dry run shows. It
// creates a QuorumConfig that exists, so the request fails: with etcd's error, or else with a conflict or for lack of permission.
type writeProbe struct {
	api client.Client

	mu     sync.Mutex
	sentAt time.Time
	full   bool
}

// etcdFull returns the result of the last probe, and repeats that if it is older than SilenceTimeout.
func (p *writeProbe) etcdFull(ctx context.Context) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.sentAt) >= SilenceTimeout {
		err := p.send(ctx)
		p.sentAt, p.full = time.Now(), err != nil && apiservers.IsEtcdFull(err.Error())
	}
	return p.full
}

func (p *writeProbe) send(ctx context.Context) error {
	var list v1alpha1.QuorumConfigList
	if err := p.api.List(ctx, &list, client.Limit(1)); err != nil || len(list.Items) == 0 {
		return err
	}
	existing := &list.Items[0]
	// If somebody deletes the original between the two requests, the garbage collector deletes the copy.
	owner := metav1.OwnerReference{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: "QuorumConfig", Name: existing.Name, UID: existing.UID}
	return p.api.Create(ctx, &v1alpha1.QuorumConfig{
		ObjectMeta: metav1.ObjectMeta{Name: existing.Name, OwnerReferences: []metav1.OwnerReference{owner}}, Spec: existing.Spec,
	})
}
