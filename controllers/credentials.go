package controllers

import (
	"errors"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/quorate/quorate/controllers/internal/credentials"
)

// CredentialOptions enable the controllers that give hosts access to the API. Both need roles that the manager lacks by default.
type CredentialOptions struct {
	// PKIDir has a standalone cluster's list of trusted hosts. It is empty on any other Kubernetes cluster.
	PKIDir string
	// ApproveAgentRenewals approves the CertificateSigningRequests with which agents renew their certificates.
	ApproveAgentRenewals bool
}

// SetupCredentials adds the enabled controllers. node is the Node that the manager runs on.
func SetupCredentials(mgr ctrl.Manager, node string, opts CredentialOptions) error {
	switch {
	case opts.PKIDir != "" && (node == "" || opts.ApproveAgentRenewals):
		return errors.New("flag --pki-dir needs --node, and cannot be combined with --approve-agent-renewals")
	case opts.PKIDir != "":
		return credentials.SetupHosts(mgr, opts.PKIDir, node)
	case opts.ApproveAgentRenewals:
		return credentials.SetupRenewals(mgr)
	}
	return nil
}
