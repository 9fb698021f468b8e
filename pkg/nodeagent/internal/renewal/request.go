package renewal

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"

	"github.com/quorate/quorate/internal/pki"
)

const (
	requestsPath   = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
	requestTimeout = 10 * time.Second
	// lifetimeUnit is the shortest lifetime that Kubernetes accepts. Rounding down to it also removes the signer's backdating.
	lifetimeUnit = 10 * time.Minute
)

var errPending = errors.New("waiting for approval and signature")

// signingRequest has the fields of a CertificateSigningRequest that the agent needs. Kubernetes' own type would link its core API.
type signingRequest struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Request           []byte   `json:"request"`
		SignerName        string   `json:"signerName"`
		ExpirationSeconds int64    `json:"expirationSeconds"`
		Usages            []string `json:"usages"`
	} `json:"spec"`
	Status struct {
		Conditions  []metav1.Condition `json:"conditions"`
		Certificate []byte             `json:"certificate"`
	} `json:"status,omitzero"`
}

// requestCertificate submits the request, or stores its result. It keeps the key and names the request after the old certificate, so
// a restarted agent continues where it was. Kubernetes deletes a denied request after an hour, which allows the next attempt.
func requestCertificate(ctx context.Context, config *rest.Config, kubeconfig string) error {
	current, err := pki.ReadClientCertificate(kubeconfig)
	if err != nil {
		return err
	}
	name := "quorate-agent-" + pki.Fingerprint(current.Leaf.Raw)[:20]
	csr, err := getOrCreate(ctx, config, name, current)
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("set the chart's value manager.approveAgentRenewals, or replace the certificate by hand: %w", err)
	}
	if err == nil {
		err = checkIssued(csr, current.Leaf)
	}
	if err != nil {
		return fmt.Errorf("CertificateSigningRequest %s: %w", name, err)
	}
	return pki.ReplaceClientCertificate(kubeconfig, csr.Status.Certificate)
}

func getOrCreate(ctx context.Context, config *rest.Config, name string, current *tls.Certificate) (*signingRequest, error) {
	config.NegotiatedSerializer = serializer.NewCodecFactory(runtime.NewScheme()).WithoutConversion()
	config.Timeout = requestTimeout
	client, err := rest.UnversionedRESTClientFor(config)
	if err != nil {
		return nil, err
	}
	raw, err := client.Get().AbsPath(requestsPath, name).DoRaw(ctx)
	if apierrors.IsNotFound(err) {
		if raw, err = encodeRequest(name, current); err != nil {
			return nil, err
		}
		raw, err = client.Post().AbsPath(requestsPath).SetHeader("Content-Type", runtime.ContentTypeJSON).Body(raw).DoRaw(ctx)
	}
	if err != nil {
		return nil, err
	}
	csr := &signingRequest{}
	return csr, json.Unmarshal(raw, csr)
}

func encodeRequest(name string, current *tls.Certificate) ([]byte, error) {
	request, err := pki.NewRequest(identity(current.Leaf), current.PrivateKey)
	if err != nil {
		return nil, err
	}
	lifetime := min(max(pki.Lifetime(current.Leaf).Truncate(lifetimeUnit), lifetimeUnit), pki.DefaultLifetime)
	csr := signingRequest{Metadata: metav1.ObjectMeta{Name: name}}
	csr.Spec.Request = request
	csr.Spec.SignerName = "kubernetes.io/kube-apiserver-client"
	csr.Spec.ExpirationSeconds = int64(lifetime.Seconds())
	csr.Spec.Usages = []string{"digital signature", "client auth"}
	return json.Marshal(csr)
}

// checkIssued returns nil if the request has produced a better certificate than the current one.
func checkIssued(csr *signingRequest, current *x509.Certificate) error {
	for _, condition := range csr.Status.Conditions {
		if condition.Type == "Denied" || condition.Type == "Failed" {
			return fmt.Errorf("%s: %s", condition.Type, condition.Message)
		}
	}
	if len(csr.Status.Certificate) == 0 {
		return errPending
	}
	chain, err := cert.ParseCertsPEM(csr.Status.Certificate)
	switch {
	case err != nil:
		return err
	case identity(chain[0]).String() != identity(current).String():
		return fmt.Errorf("the new certificate is for another user, %s", chain[0].Subject)
	case !chain[0].NotAfter.After(current.NotAfter):
		return errors.New("the new certificate expires no later than the current one; check the expiry of the Kubernetes CA")
	}
	return nil
}

func identity(c *x509.Certificate) pkix.Name {
	return pki.User(c.Subject.CommonName, c.Subject.Organization...)
}
