package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"k8s.io/client-go/util/keyutil"

	"github.com/quorate/quorate/internal/durable"
)

const (
	// DefaultLifetime is the lifetime of a certificate unless an administrator chooses another.
	DefaultLifetime = 365 * 24 * time.Hour
	// MinLifetime leaves two checks between the time for renewal and the expiry.
	MinLifetime = 6 * CheckInterval
	// CheckInterval is how often certificates are checked for renewal.
	CheckInterval = 10 * time.Second

	// AdminGroup bypasses RBAC, so that no deleted role locks root out.
	AdminGroup = "system:masters"
	// ServerName is the name that hosts verify in the API server's certificate, whichever address they connect to.
	ServerName = "kubernetes"
)

// Lifetime returns the length of a certificate's validity period.
func Lifetime(c *x509.Certificate) time.Duration { return c.NotAfter.Sub(c.NotBefore) }

// RenewalTime is when two thirds of a certificate's lifetime have passed.
func RenewalTime(c *x509.Certificate) time.Time { return c.NotAfter.Add(-Lifetime(c) / 3) }

// due also holds for a certificate that was issued while the clock was ahead.
func due(c *x509.Certificate, now time.Time) bool {
	return now.Before(c.NotBefore) || !now.Before(RenewalTime(c))
}

// Fingerprint identifies a public key, given as a DER SubjectPublicKeyInfo.
func Fingerprint(publicKey []byte) string {
	sum := sha256.Sum256(publicKey)
	return hex.EncodeToString(sum[:])
}

// EncodeCertificate converts a certificate from DER to PEM.
func EncodeCertificate(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

// NewRequest returns a certificate signing request in PEM.
func NewRequest(subject pkix.Name, key crypto.PrivateKey) ([]byte, error) {
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: subject}, key)
	if err != nil {
		return nil, fmt.Errorf("creating the certificate request for %s: %w", subject.CommonName, err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), nil
}

// User returns the subject by which Kubernetes recognises a user and its groups.
func User(name string, groups ...string) pkix.Name {
	return pkix.Name{CommonName: name, Organization: groups}
}

// issuer is a CA with its key.
type issuer struct {
	certificate *x509.Certificate
	key         crypto.Signer
}

// caTemplate describes a CA that never expires (RFC 5280, 4.1.2.5) and that no wrong clock invalidates.
func caTemplate(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
}

func clientTemplate(subject pkix.Name) x509.Certificate {
	return x509.Certificate{Subject: subject, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
}

// issue returns a new certificate and its new key in PEM. The validity starts up to a day early, for verifiers with slow clocks.
func (i issuer) issue(template x509.Certificate, lifetime time.Duration, now time.Time) (certPEM, keyPEM []byte, err error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, nil, err
	}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.NotBefore = now.Add(-min(lifetime/12, 24*time.Hour)).Truncate(time.Second)
	template.NotAfter = template.NotBefore.Add(lifetime)
	der, err := x509.CreateCertificate(rand.Reader, &template, i.certificate, key.Public(), i.key)
	if err != nil {
		return nil, nil, fmt.Errorf("issuing the certificate of %s: %w", template.Subject.CommonName, err)
	}
	return EncodeCertificate(der), keyPEM, nil
}

func (i issuer) signed(c *x509.Certificate) bool {
	verifier := x509.Certificate{PublicKey: i.key.Public()}
	sameName := c.Issuer.CommonName == i.certificate.Subject.CommonName
	return sameName && verifier.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

func newKey() (crypto.Signer, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generating a key: %w", err)
	}
	encoded, err := keyutil.MarshalPrivateKeyToPEM(key)
	return key, encoded, err
}

func readKey(path string) (crypto.Signer, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	parsed, err := keyutil.ParsePrivateKeyPEM(raw)
	key, isSigner := parsed.(crypto.Signer)
	if err != nil || !isSigner {
		return nil, fmt.Errorf("%s does not contain a private key; restore it from a backup", path)
	}
	return key, nil
}

// ensureKey creates a key only if the file is missing. It never replaces one that it cannot read.
func ensureKey(path string) (crypto.Signer, error) {
	if key, err := readKey(path); !errors.Is(err, fs.ErrNotExist) {
		return key, err
	}
	key, encoded, err := newKey()
	if err != nil {
		return nil, err
	}
	return key, writeIfChanged(path, encoded)
}

// writeIfChanged succeeds on a full disk if there is nothing to change.
func writeIfChanged(path string, content []byte) error {
	if old, err := os.ReadFile(path); err == nil && string(old) == string(content) {
		return nil
	}
	if err := durable.MakeDir(filepath.Dir(path)); err != nil {
		return err
	}
	return durable.Replace(path, content, 0o600)
}
