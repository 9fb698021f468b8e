package apiservers

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"strings"

	"k8s.io/client-go/rest"

	"github.com/quorate/quorate/api/v1alpha1"
)

// errUnauthorized is a probe's error for HTTP status 401.
var errUnauthorized = errors.New("the API server rejects the credentials")

// IsEtcdFull reports whether an API server's error text says that etcd has exceeded its quota. The API server passes etcd's error on
// with status 500 and no reason, so only the text identifies it.
func IsEtcdFull(text string) bool { return strings.Contains(text, "mvcc: database space exceeded") }

// Reason classifies the error of a probe or of a write, as in v1alpha1.AgentViewMember.APIErrorReason.
func Reason(err error) string {
	var untrusted *tls.CertificateVerificationError
	switch {
	case errors.Is(err, errUnauthorized):
		return v1alpha1.ReasonCredentialsRejected
	case errors.As(err, &untrusted):
		return v1alpha1.ReasonServerNotTrusted
	case IsEtcdFull(err.Error()):
		return v1alpha1.ReasonEtcdFull
	}
	return v1alpha1.NodeReasonNoAPI
}

// ClientCertificate returns the client certificate of a configuration, or nil if it has none or it cannot be read.
func ClientCertificate(config *rest.Config) *x509.Certificate {
	data := config.CertData
	if len(data) == 0 && config.CertFile != "" {
		data, _ = os.ReadFile(config.CertFile) // the next connection reports the error
	}
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			return nil
		}
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			return certificate // the file may also hold the key
		}
	}
}
