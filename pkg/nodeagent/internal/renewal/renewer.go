// Package renewal renews the agent's client certificate, and applies a new one without a restart. A host of a standalone cluster
// signs its own (internal/pki). Any other host asks Kubernetes with a CertificateSigningRequest.
package renewal

import (
	"context"
	"crypto/x509"
	"errors"
	"path/filepath"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"

	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/tick"
)

// maxRetryDelay spaces out the requests in a cluster that does not allow renewal.
const maxRetryDelay = time.Hour

// Servers is the part of apiservers.Servers that a Renewer uses.
type Servers interface {
	Config() *rest.Config
	ClientCertificate() *x509.Certificate
	ReloadCertificate() bool
}

// Renewer keeps the certificate of one kubeconfig valid.
type Renewer struct {
	Log        logr.Logger
	Kubeconfig string
	Servers    Servers
	// Now is the API server's clock, which decides whether a certificate is valid.
	Now func() time.Time

	lastError   string
	lastRequest time.Time
	retryDelay  time.Duration
}

// Run checks the certificate until ctx ends. It returns at once if the agent uses a token.
func (r *Renewer) Run(ctx context.Context) {
	if r.Servers.ClientCertificate() == nil {
		return
	}
	r.step(ctx)
	for tick.Sleep(ctx, tick.Until(pki.CheckInterval)) == nil {
		r.step(ctx)
	}
}

func (r *Renewer) step(ctx context.Context) {
	if err := r.renew(ctx); err != nil && err.Error() != r.lastError {
		r.lastError = err.Error()
		if errors.Is(err, errPending) {
			r.Log.Info("Requested a new client certificate", "state", r.lastError)
		} else {
			r.Log.Error(err, "Failed to renew the client certificate; the agent loses the API server when it expires")
		}
	}
	if r.Servers.ReloadCertificate() {
		r.lastError, r.retryDelay = "", 0
		r.Log.Info("Loaded a new client certificate", "expires", r.Servers.ClientCertificate().NotAfter)
	}
}

func (r *Renewer) renew(ctx context.Context) error {
	if host := (pki.Host{Dir: filepath.Dir(r.Kubeconfig)}); host.AgentKubeconfig() == r.Kubeconfig && host.HasKey() {
		// The quorate command renews the same files, so both use the host's clock.
		return host.Renew(time.Now())
	}
	now, current := r.Now(), r.Servers.ClientCertificate()
	if current == nil || now.Before(pki.RenewalTime(current)) || now.Sub(r.lastRequest).Abs() < r.retryDelay {
		return nil
	}
	r.lastRequest = now
	r.retryDelay = min(2*r.retryDelay+time.Second, maxRetryDelay, pki.Lifetime(current)/30)
	return requestCertificate(ctx, r.Servers.Config(), r.Kubeconfig)
}
