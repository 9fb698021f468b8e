package apiservers

import (
	"crypto/tls"
	"crypto/x509"

	"github.com/quorate/quorate/internal/pki"
)

// followRoots makes each new connection to a standalone cluster trust the CAs that the kubeconfig has at that moment,
// so that a rotation needs no restart. crypto/tls has no callback for the roots, so this replaces its verification.
func (c *certificateSource) followRoots(config *tls.Config) {
	if config == nil || config.ServerName != pki.ServerName || config.RootCAs == nil {
		return
	}
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{DNSName: pki.ServerName, Roots: config.RootCAs, Intermediates: x509.NewCertPool()}
		if current, err := pki.ReadRoots(c.kubeconfig); err == nil {
			c.roots.Store(current)
		}
		if last := c.roots.Load(); last != nil {
			options.Roots = last
		}
		chain := state.PeerCertificates // never empty for a client
		for _, intermediate := range chain[1:] {
			options.Intermediates.AddCert(intermediate)
		}
		if _, err := chain[0].Verify(options); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
		}
		return nil
	}
}
