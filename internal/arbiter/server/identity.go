package server

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/durable"
)

// Identity returns the arbiter's TLS certificate, which it creates on first use.
func (d Directory) Identity(ctx context.Context) (*tls.Certificate, error) {
	path := filepath.Join(string(d), "identity.pem")
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		raw, err = createIdentity(ctx, path)
	}
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(raw, raw)
	if err != nil {
		return nil, fmt.Errorf("%s is corrupt: %w; restore it, or delete it and run `quorate-arbiter add --new-key` for each cluster", path, err)
	}
	return &certificate, nil
}

// createIdentity holds a lock, because the service and the first `add` may start at the same time.
func createIdentity(ctx context.Context, path string) ([]byte, error) {
	unlock, err := durable.Lock(ctx, path+".lock")
	if err != nil {
		return nil, err
	}
	defer unlock()
	if raw, err := os.ReadFile(path); !errors.Is(err, fs.ErrNotExist) {
		return raw, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: "quorate-arbiter"},
		NotBefore:   time.Unix(0, 0),
		NotAfter:    time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC), // no expiry, by RFC 5280
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	raw := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	raw = append(raw, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	return raw, durable.Replace(path, raw, 0o600)
}
