// Package arbiter is the client of the arbiter protocol, and its conformance checks. An arbiter stores small objects for each
// cluster, and replaces them by compare-and-swap. docs/reference/arbiter-protocol.md is the specification.
package arbiter

import (
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
)

// Limits that every arbiter must allow, and that quorate-arbiter enforces.
const (
	// MaxObjectSize is in bytes.
	MaxObjectSize = 2 << 20
	// MaxObjects is for each cluster.
	MaxObjects = 64
	// MaxNameLength applies to the names of objects.
	MaxNameLength = 160
)

// KeyVariable is the environment variable from which commands take a key that is not on the command line.
const KeyVariable = "QUORATE_ARBITER_KEY"

// Errors of a Client.
var (
	ErrNotFound    = errors.New("the object does not exist")
	ErrChanged     = errors.New("the object has changed")
	ErrKey         = errors.New("the arbiter does not know this cluster name and key: copy the command from `quorate-arbiter add` again, or get a new one with --new-key")
	ErrFingerprint = errors.New("the arbiter's public key does not match the fingerprint")
)

// Fingerprint identifies the public key in a certificate.
func Fingerprint(c *x509.Certificate) string {
	return fmt.Sprintf("sha256:%x", sha256.Sum256(c.RawSubjectPublicKeyInfo))
}
