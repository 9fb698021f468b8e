package apicache

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/apiservers"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// faultRefresh is how long the text of a fault stays while its reason does. Texts vary between attempts, and a peer writes each
	// one to the API server.
	faultRefresh = time.Minute
	// maxErrorBody bounds how much of an error response is examined.
	maxErrorBody = 4096
)

var errEtcdFull = errors.New("the API server refuses writes: etcdserver: mvcc: database space exceeded")

// fault is the last error of a Connection, and when it was recorded.
type fault struct {
	state.APIError
	at time.Time
}

// LastError returns why the API server is not reachable. It is the zero value while it is.
func (c *Connection) LastError() state.APIError {
	if f := c.fault.Load(); f != nil {
		return f.APIError
	}
	return state.APIError{}
}

// ClientCertificate returns the certificate that the agent presents, or nil.
func (c *Connection) ClientCertificate() *x509.Certificate { return c.servers.ClientCertificate() }

// Servers returns the API servers and the credentials for them.
func (c *Connection) Servers() *apiservers.Servers { return c.servers }

func (c *Connection) recordFault(err error, now time.Time) {
	reason := apiservers.Reason(err)
	if last := c.fault.Load(); last != nil && last.Reason == reason && now.Sub(last.at) < faultRefresh {
		return
	}
	message := err.Error()
	if certificate := c.ClientCertificate(); certificate != nil && now.After(certificate.NotAfter) {
		message = "the agent's certificate expired at " + certificate.NotAfter.UTC().Format(time.RFC3339) + ": " + message
	}
	c.fault.Store(&fault{state.APIError{Reason: reason, Message: state.Truncate(message, state.MaxProblemText)}, now})
}

// watchWrites withholds the writes of a duplicate agent, and notices when etcd is full, which /readyz does not show.
func (c *Connection) watchWrites(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(request *http.Request) (*http.Response, error) {
		if request.Method == http.MethodGet {
			return next.RoundTrip(request)
		}
		if c.withholds(request.Context()) {
			if request.Body != nil {
				_ = request.Body.Close() // nothing was read from it
			}
			return nil, errWithheld
		}
		response, err := next.RoundTrip(request)
		if err != nil || response.StatusCode != http.StatusInternalServerError {
			return response, err
		}
		start, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBody)) // the caller gets the error from its own read
		if apiservers.IsEtcdFull(string(start)) {
			c.etcdFull.Store(true)
		}
		response.Body = replayedBody{io.MultiReader(bytes.NewReader(start), response.Body), response.Body}
		return response, nil
	})
}

type replayedBody struct {
	io.Reader
	io.Closer
}

// probeWrite finds out whether etcd is still full, without changing anything. It creates the reporter's Lease, which exists: etcd
// checks its quota before it finds the conflict. A dry run would not reach etcd.
//
// If the probe cannot tell, the connection counts as usable again, and the next real write decides.
func (c *Connection) probeWrite(ctx context.Context) error {
	key := kube.Key{Namespace: v1alpha1.SystemNamespace, Name: v1alpha1.ReporterLeaseName(c.cfg.Cluster)}
	err := c.client.Get(ctx, key, &coordinationv1.Lease{})
	if err == nil {
		lease := &coordinationv1.Lease{Spec: coordinationv1.LeaseSpec{HolderIdentity: &c.cfg.NodeName}}
		lease.Namespace, lease.Name = key.Namespace, key.Name
		err = c.client.Create(ctx, lease)
	}
	if err != nil && (apiservers.IsEtcdFull(err.Error()) || ctx.Err() != nil) {
		return errEtcdFull
	}
	c.etcdFull.Store(false)
	return nil
}
