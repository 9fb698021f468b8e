package credentials

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/join"
	"github.com/quorate/quorate/internal/pki"
)

const (
	// These annotations of a token's Secret bind it to the first host that was admitted with it.
	boundNodeAnnotation = "quorate.io/joined-node"
	boundKeyAnnotation  = "quorate.io/joined-key"

	bootstrapUserPrefix = "system:bootstrap:"
)

func (h *hosts) answerJoins(ctx context.Context, members *pki.Members, nodes []v1alpha1.Node) error {
	var requests certificatesv1.CertificateSigningRequestList
	if err := h.api.List(ctx, &requests); err != nil {
		return fmt.Errorf("listing CertificateSigningRequests: %w", err)
	}
	var errs []error
	for i := range requests.Items {
		if csr := &requests.Items[i]; pendingFor(join.SignerName, csr) {
			errs = append(errs, h.answerJoin(ctx, csr, members, nodes))
		}
	}
	return errors.Join(errs...)
}

// answerJoin binds the token before it trusts the key, so that no interruption lets one token admit two hosts.
func (h *hosts) answerJoin(ctx context.Context, csr *signingRequest, members *pki.Members, nodes []v1alpha1.Node) error {
	id, byToken := strings.CutPrefix(csr.Spec.Username, bootstrapUserPrefix)
	if !byToken || !slices.Contains(csr.Spec.Groups, join.Group) {
		return answer(ctx, h.client, csr, "only a join token can admit a host")
	}
	request, err := parseRequest(csr)
	if err != nil {
		return answer(ctx, h.client, csr, err.Error())
	}
	name, forHost := strings.CutPrefix(request.Subject.CommonName, pki.HostPrefix)
	if !forHost || len(validation.IsDNS1123Label(name)) > 0 {
		return answer(ctx, h.client, csr, "the request does not name a node")
	}
	var token corev1.Secret
	if err := h.api.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: join.SecretPrefix + id}, &token); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading join token %s: %w", id, err)
	}
	fingerprint := pki.Fingerprint(request.RawSubjectPublicKeyInfo)
	if refusal := cmp.Or(tokenRefusal(&token, name, fingerprint, h.now()), nameRefusal(members, findNode(nodes, name), request)); refusal != "" {
		return answer(ctx, h.client, csr, refusal)
	}
	metav1.SetMetaDataAnnotation(&token.ObjectMeta, boundNodeAnnotation, name)
	metav1.SetMetaDataAnnotation(&token.ObjectMeta, boundKeyAnnotation, fingerprint)
	if err := h.client.Update(ctx, &token); err != nil {
		return fmt.Errorf("binding join token %s: %w", id, err)
	}
	if err := pki.UpdateMembers(ctx, h.dir, func(m *pki.Members) error { return m.Admit(name, request.PublicKey, h.now()) }); err != nil {
		return err
	}
	return answer(ctx, h.client, csr, "")
}

// tokenRefusal checks the expiry again, because the request may have waited. A deleted token is an empty Secret.
func tokenRefusal(token *corev1.Secret, node, fingerprint string, now time.Time) string {
	expires, err := time.Parse(time.RFC3339, string(token.Data[join.ExpirationKey]))
	if err != nil || now.After(expires) {
		return "the token has expired or been revoked; run `quorate token` on a member"
	}
	boundNode, used := token.Annotations[boundNodeAnnotation]
	sameHost := boundNode == node && token.Annotations[boundKeyAnnotation] == fingerprint
	if used && !sameHost {
		return fmt.Sprintf("the token was already used by %s; run `quorate token` on a member", boundNode)
	}
	return ""
}

// nameRefusal protects the names of members. A name is free if its join never got as far as the Node, or if its Node has no key.
func nameRefusal(members *pki.Members, node *v1alpha1.Node, request *x509.CertificateRequest) string {
	if node == nil || members.Trusts(node.Name, request.PublicKey) {
		return ""
	}
	if _, taken := members.Hosts[node.Name]; !taken {
		return ""
	}
	return fmt.Sprintf("%s is already a member; choose another name with --node, "+
		"or replace it with the token of `quorate token --replace %[1]s`", node.Name)
}

func (h *hosts) deleteTokensBefore(ctx context.Context, revokedAt time.Time) error {
	if revokedAt.IsZero() {
		return nil
	}
	var secrets corev1.SecretList
	if err := h.api.List(ctx, &secrets, client.InNamespace(metav1.NamespaceSystem)); err != nil {
		return fmt.Errorf("listing join tokens: %w", err)
	}
	for i := range secrets.Items {
		token := &secrets.Items[i]
		// Creation times are whole seconds, and the token for a replacement host may follow the eviction at once.
		older := token.CreationTimestamp.Time.Before(revokedAt.Truncate(time.Second))
		if token.Type != corev1.SecretTypeBootstrapToken || !older {
			continue
		}
		if err := h.client.Delete(ctx, token); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting Secret %s: %w", token.Name, err)
		}
	}
	return nil
}
