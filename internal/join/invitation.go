// Package join creates join tokens, and uses one to have a host's key trusted by a standalone cluster (see package pki).
//
// The host authenticates with a Kubernetes bootstrap token and submits its public key in a CertificateSigningRequest. The manager
// approves or denies it (controllers/internal/credentials).
package join

import (
	"context"
	"crypto/rand"
	_ "embed" // for RBAC
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/kballard/go-shellquote"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"

	"github.com/quorate/quorate/internal/pki"
)

// RBAC has the roles that joining and eviction need, as YAML documents.
//
//go:embed rbac.yaml
var RBAC []byte

const (
	// DefaultTTL is how long a token is valid by default.
	DefaultTTL = time.Hour
	// MaxTTL is the longest validity of a token.
	MaxTTL = 24 * time.Hour
	// SignerName marks a CertificateSigningRequest as a request to join.
	SignerName = "quorate.io/host"
	// Group is the group of all join tokens.
	Group = "system:bootstrappers:quorate"
	// SecretPrefix and a token's id are the name of its Secret in kube-system.
	SecretPrefix = "bootstrap-token-"
	// ExpirationKey is the Secret's data key with the token's expiry, in RFC 3339.
	ExpirationKey = "expiration"
)

// tokenPattern is the format's version, the bootstrap token, its expiry in Unix seconds, and the CA's fingerprint.
var tokenPattern = regexp.MustCompile(`^q1\.([a-z0-9]{6}\.[a-z0-9]{16})\.([1-9][0-9]{0,10})\.([0-9a-f]{64})$`)

// Invitation is what a host needs to join.
type Invitation struct {
	// Address is the API server's IP:PORT.
	Address string
	// Expires only improves the error message. The API server enforces the expiry in the token's Secret.
	Expires time.Time

	bootstrapToken, caFingerprint string
}

// CheckTTL refuses a validity that a token cannot have.
func CheckTTL(ttl time.Duration) error {
	if ttl < time.Second || ttl > MaxTTL {
		return fmt.Errorf("a token must be valid for between 1s and %s, not %s", MaxTTL, ttl)
	}
	return nil
}

// Invite creates a token with which one host can join through address.
func Invite(ctx context.Context, admin *rest.Config, address string, ttl time.Duration) (Invitation, error) {
	if err := CheckTTL(ttl); err != nil {
		return Invitation{}, err
	}
	ca, err := cert.ParseCertsPEM(admin.CAData)
	if err != nil {
		return Invitation{}, fmt.Errorf("reading the cluster's CA from the kubeconfig: %w", err)
	}
	client, err := coreclient.NewForConfig(direct(admin))
	if err != nil {
		return Invitation{}, err
	}
	random := strings.ToLower(rand.Text())
	id, secret := random[:6], random[6:22]
	expires := time.Now().Add(ttl).Truncate(time.Second)
	_, err = client.Secrets(metav1.NamespaceSystem).Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: SecretPrefix + id},
		Type:       corev1.SecretTypeBootstrapToken,
		StringData: map[string]string{
			"token-id": id, "token-secret": secret, ExpirationKey: expires.UTC().Format(time.RFC3339),
			"usage-bootstrap-authentication": "true", "auth-extra-groups": Group,
		},
	}, metav1.CreateOptions{})
	if err != nil {
		return Invitation{}, fmt.Errorf("creating the join token: %w", err)
	}
	return Invitation{
		Address: address, Expires: expires, bootstrapToken: id + "." + secret, caFingerprint: pki.Fingerprint(ca[0].RawSubjectPublicKeyInfo),
	}, nil
}

// Parse reads the two arguments of quorate join. Its errors do not repeat them, because either may be the secret.
func Parse(address, token string) (Invitation, error) {
	server, err := netip.ParseAddrPort(address)
	if err != nil || server.Addr().Zone() != "" {
		return Invitation{}, errors.New("the first argument must be the cluster's IP:PORT; copy the whole command that `quorate token` prints on a member")
	}
	parts := tokenPattern.FindStringSubmatch(token)
	if parts == nil {
		return Invitation{}, errors.New("the token is incomplete or malformed; copy the whole command that `quorate token` prints on a member")
	}
	expires, _ := strconv.ParseInt(parts[2], 10, 64) // the pattern bounds it
	return Invitation{Address: server.String(), Expires: time.Unix(expires, 0), bootstrapToken: parts[1], caFingerprint: parts[3]}, nil
}

// Token returns the second argument of quorate join.
func (i Invitation) Token() string {
	return fmt.Sprintf("q1.%s.%d.%s", i.bootstrapToken, i.Expires.Unix(), i.caFingerprint)
}

// Command returns the shell command to run on the new host.
func (i Invitation) Command() string { return shellquote.Join("quorate", "join", i.Address, i.Token()) }

// CA returns the fingerprint that identifies the inviting cluster.
func (i Invitation) CA() string { return i.caFingerprint }
