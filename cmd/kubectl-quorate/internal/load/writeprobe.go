package load

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/apiservers"
)

// writeProbe finds out whether the API server refuses writes because etcd is full, which no read shows. It creates the manager's
// Lease, which the caller has just read, so the request always fails: with etcd's error, or else with a conflict or for lack of
// permission. A dry run would not reach etcd.
type writeProbe struct {
	client *http.Client
	// leases is the URL of the Leases in the system namespace.
	leases string

	mu     sync.Mutex
	sentAt time.Time
	full   bool
}

// etcdFull returns the result of the last probe, and repeats that if it is older than SilenceTimeout.
func (p *writeProbe) etcdFull(ctx context.Context) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.sentAt) >= SilenceTimeout {
		p.sentAt, p.full = time.Now(), apiservers.IsEtcdFull(p.send(ctx))
	}
	return p.full
}

// send returns the API server's answer, or "" if there is none.
func (p *writeProbe) send(ctx context.Context) string {
	const lease = `{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"` + ManagerLease + `"}}`
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, p.leases, strings.NewReader(lease))
	if err != nil {
		return ""
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := p.client.Do(request)
	if err != nil {
		return ""
	}
	defer func() { _ = response.Body.Close() }()
	answer, _ := io.ReadAll(io.LimitReader(response.Body, 4096)) // a part of the answer is enough
	return string(answer)
}
