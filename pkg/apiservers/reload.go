package apiservers

import (
	"crypto/tls"
	"crypto/x509"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pki"
)

// reloadInterval is how often Run looks for a renewed client certificate.
const reloadInterval = 5 * time.Second

// certificateSource follows the client certificate of a kubeconfig file.
type certificateSource struct {
	kubeconfig string
	// initial is the certificate at the time of Load. renewed is nil until the file has had another.
	initial *x509.Certificate
	renewed atomic.Pointer[tls.Certificate]
	// roots are the CAs that followRoots has read last.
	roots atomic.Pointer[x509.CertPool]
}

// reload keeps the certificate in use while the file is unreadable or half written.
func (c *certificateSource) reload() (changed bool) {
	pair, err := pki.ReadClientCertificate(c.kubeconfig)
	if err != nil {
		return false
	}
	inUse := c.initial
	if renewed := c.renewed.Load(); renewed != nil {
		inUse = renewed.Leaf
	}
	if inUse.Equal(pair.Leaf) {
		return false
	}
	c.renewed.Store(pair)
	return true
}

// attach makes new connections present the renewed certificate, if there is one.
func (c *certificateSource) attach(config *tls.Config) {
	if config == nil || config.GetClientCertificate == nil {
		return
	}
	configured := config.GetClientCertificate
	config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if pair := c.renewed.Load(); pair != nil {
			return pair, nil
		}
		return configured(request)
	}
}

// ReloadCertificate reads the client certificate from the file given to Load again, and reports whether it has changed. It then
// closes the connections, on which the API server would reject every request once the old certificate expires.
func (s *Servers) ReloadCertificate() bool {
	if s.certificate.initial == nil || !s.certificate.reload() {
		return false
	}
	for _, one := range *s.all.Load() {
		one.closeAll()
		one.probing.CloseIdleConnections()
	}
	return true
}

// ClientCertificate returns the certificate that new connections present, or nil if there is none or it cannot be read.
func (s *Servers) ClientCertificate() *x509.Certificate {
	if pair := s.certificate.renewed.Load(); pair != nil {
		return pair.Leaf
	}
	return ClientCertificate(s.config)
}
