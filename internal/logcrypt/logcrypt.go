// Package logcrypt encrypts the output in a LogRequest for the program that made the request. That program keeps its private key in
// memory only, so copies of the answer in etcd, backups and audit logs cannot be read later.
package logcrypt

import (
	"crypto/ecdh"
	"crypto/hpke"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
)

// NewKey returns the key for one request. Its public key belongs in spec.publicKey.
func NewKey() (hpke.PrivateKey, error) { return hpke.DHKEM(ecdh.X25519()).GenerateKey() }

// Seal returns the value of status.output for a request.
func Seal(request *v1alpha1.LogRequest, output string) ([]byte, error) {
	key, err := hpke.DHKEM(ecdh.X25519()).NewPublicKey(request.Spec.PublicKey)
	if err != nil {
		return nil, fmt.Errorf("spec.publicKey is not an X25519 key: %w", err)
	}
	return hpke.Seal(key, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(request.UID), []byte(output))
}

// Open returns the output in an answered request.
func Open(request *v1alpha1.LogRequest, key hpke.PrivateKey) (string, error) {
	output, err := hpke.Open(key, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(request.UID), request.Status.Output)
	if err != nil {
		return "", fmt.Errorf("decrypting the answer: %w", err)
	}
	return string(output), nil
}
