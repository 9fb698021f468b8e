// Package credentials decides which hosts get access to the API. In a standalone cluster it admits joining hosts and revokes evicted
// ones (see internal/pki). On another Kubernetes cluster it can approve the renewal of agents' certificates.
package credentials

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"

	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type signingRequest = certificatesv1.CertificateSigningRequest

func pendingFor(signer string, csr *signingRequest) bool {
	return csr.Spec.SignerName == signer && len(csr.Status.Conditions) == 0
}

// parseRequest also verifies that the requester has the private key.
func parseRequest(csr *signingRequest) (*x509.CertificateRequest, error) {
	block, _ := pem.Decode(csr.Spec.Request)
	if block == nil {
		return nil, errors.New("spec.request is not PEM")
	}
	request, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, err
	}
	return request, request.CheckSignature()
}

// answer denies a request with the refusal as its message, or approves it if refusal is empty.
func answer(ctx context.Context, c client.Client, csr *signingRequest, refusal string) error {
	condition := certificatesv1.CertificateSigningRequestCondition{
		Type: certificatesv1.CertificateApproved, Status: corev1.ConditionTrue, Reason: "QuorateManager", Message: refusal,
	}
	if refusal != "" {
		condition.Type = certificatesv1.CertificateDenied
	}
	csr.Status.Conditions = append(csr.Status.Conditions, condition)
	if err := c.SubResource("approval").Update(ctx, csr); err != nil {
		return fmt.Errorf("answering CertificateSigningRequest %s: %w", csr.Name, err)
	}
	ctrl.LoggerFrom(ctx).Info("Answered a certificate request", "request", csr.Name, "user", csr.Spec.Username, "answer", condition.Type, "reason", refusal)
	return nil
}
