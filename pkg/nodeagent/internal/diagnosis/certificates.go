package diagnosis

import (
	"context"
	"crypto/x509"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/apiservers"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	certificateInterval = 15 * time.Second
	// expiryNotice is how long before its expiry a certificate is reported. For a short-lived one, which is renewed automatically,
	// the notice is a fifth of its lifetime.
	expiryNotice = 30 * 24 * time.Hour
)

// CertificatesConfig configures Certificates.
type CertificatesConfig struct {
	// Own returns the certificate that the agent presents to the API server, or nil.
	Own func() *x509.Certificate
	// Settings returns the settings in use, or nil.
	Settings func() *state.Settings
	// Now is the API server's clock, which decides about the expiry.
	Now      func() time.Time
	Problems *state.Problems
	OnChange func()
}

// Certificates watches the expiry of the agent's client certificates.
type Certificates struct {
	cfg          CertificatesConfig
	own, witness atomic.Pointer[metav1.Time]
}

// NewCertificates returns a watcher that has read the certificates once.
func NewCertificates(cfg CertificatesConfig) *Certificates {
	c := &Certificates{cfg: cfg}
	c.step()
	return c
}

// Expiries returns when the certificates for the API server and for a Lease witness expire. Each is nil if there is none.
func (c *Certificates) Expiries() (own, witness *metav1.Time) { return c.own.Load(), c.witness.Load() }

// Run reads the certificates again until ctx ends: a file or a Secret may be replaced.
func (c *Certificates) Run(ctx context.Context) {
	for tick.Sleep(ctx, tick.Until(certificateInterval)) == nil {
		c.step()
	}
}

func (c *Certificates) step() {
	now := c.cfg.Now()
	var problems []v1alpha1.AgentProblem
	check := func(certificate *x509.Certificate, last *atomic.Pointer[metav1.Time], object, consequence string) {
		var expiry *metav1.Time
		if certificate != nil {
			expiry = &metav1.Time{Time: certificate.NotAfter}
		}
		if !last.Swap(expiry).Equal(expiry) {
			c.cfg.OnChange()
		}
		if certificate != nil && expiresSoon(certificate, now) {
			problems = append(problems, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemCertificateExpiring, Object: object,
				Message: "the client certificate is valid only until " + certificate.NotAfter.UTC().Format(time.RFC3339) + "; after that " + consequence,
			})
		}
	}
	check(c.cfg.Own(), &c.own, "", "the agent cannot use the API server, and the node accepts no new groups")
	check(witnessCertificate(c.cfg.Settings()), &c.witness, "witness", "the agent cannot use the Lease witness")
	c.cfg.Problems.Set(v1alpha1.ProblemCertificateExpiring, problems)
}

func expiresSoon(c *x509.Certificate, now time.Time) bool {
	return c.NotAfter.Sub(now) <= min(expiryNotice, c.NotAfter.Sub(c.NotBefore)/5)
}

// witnessCertificate returns the certificate in a Lease witness's kubeconfig. That comes from a Secret, so files that it names are not read.
func witnessCertificate(s *state.Settings) *x509.Certificate {
	if s == nil || s.Witness == nil || len(s.Witness.Kubeconfig) == 0 {
		return nil
	}
	config, err := clientcmd.Load(s.Witness.Kubeconfig)
	if err != nil || config.Contexts[config.CurrentContext] == nil {
		return nil // the witness reports it
	}
	user := config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo]
	if user == nil {
		return nil
	}
	return apiservers.ClientCertificate(&rest.Config{TLSClientConfig: rest.TLSClientConfig{CertData: user.ClientCertificateData}})
}
