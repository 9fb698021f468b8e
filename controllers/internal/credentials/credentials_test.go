package credentials

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/join"
	"github.com/quorate/quorate/internal/keyid"
	"github.com/quorate/quorate/internal/pki"
)

// fixture is a cluster of the hosts a, b and c, with the control plane on a.
type fixture struct {
	*testing.T
	hosts
	clock time.Time
}

func keyOf(host string) crypto.Signer { return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32s", host)) }

func node(name string) *v1alpha1.Node {
	return &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.NodeSpec{ClusterName: "prod"}}
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, clock: time.Unix(1900000000, 0)}
	scheme := runtime.NewScheme()
	f.must(errors.Join(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme), certificatesv1.AddToScheme(scheme)))
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "prod", UID: "first"}}
	cluster.Spec.Heartbeat.KeySecretRef = v1alpha1.SecretReference{Namespace: v1alpha1.SystemNamespace, Name: "key"}
	key := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: "key"}, Data: map[string][]byte{currentKey: []byte("old")}}
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(cluster, key, node("a"), node("b"), node("c")).Build()
	f.hosts = hosts{client: c, api: c, dir: t.TempDir(), self: "a", now: func() time.Time { return f.clock }}
	for _, name := range []string{"a", "b", "c"} {
		f.must(pki.UpdateMembers(t.Context(), f.dir, func(m *pki.Members) error { return m.Admit(name, keyOf(name).Public(), f.clock) }))
		f.reportKey(name)
	}
	f.syncAfter(0)
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) syncAfter(d time.Duration) (rotating bool) {
	f.Helper()
	f.clock = f.clock.Add(d)
	rotating, err := f.sync(f.Context())
	f.must(err)
	return rotating
}

func (f *fixture) keys() map[string][]byte {
	var secret corev1.Secret
	f.must(f.api.Get(f.Context(), client.ObjectKey{Namespace: v1alpha1.SystemNamespace, Name: "key"}, &secret))
	return secret.Data
}

func (f *fixture) reportKey(name string) {
	n := node(name)
	f.must(f.api.Get(f.Context(), client.ObjectKeyFromObject(n), n))
	n.Status.Agent = &v1alpha1.AgentStatus{HeartbeatKeys: []string{fmt.Sprintf("%08x", keyid.Of(f.keys()[currentKey]))}}
	f.must(f.client.Update(f.Context(), n))
}

func (f *fixture) trusts(name, host string) (trusted bool) {
	f.must(pki.UpdateMembers(f.Context(), f.dir, func(m *pki.Members) error {
		trusted = m.Trusts(name, keyOf(host).Public())
		return nil
	}))
	return trusted
}

func (f *fixture) createToken(id string) {
	f.must(f.client.Create(f.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: join.SecretPrefix + id, CreationTimestamp: metav1.NewTime(f.clock)},
		Type:       corev1.SecretTypeBootstrapToken,
		Data:       map[string][]byte{join.ExpirationKey: []byte(f.clock.Add(time.Hour).Format(time.RFC3339))},
	}))
}

// wantJoin lets a host ask to join under a name. An empty refusal expects success.
func (f *fixture) wantJoin(token, name, host, refusal string) {
	f.Helper()
	request, err := pki.NewRequest(pki.User(pki.HostPrefix+name), keyOf(host))
	f.must(err)
	csr := &signingRequest{ObjectMeta: metav1.ObjectMeta{GenerateName: "join-"}, Spec: certificatesv1.CertificateSigningRequestSpec{
		Request: request, SignerName: join.SignerName, Username: bootstrapUserPrefix + token, Groups: []string{join.Group},
	}}
	f.must(f.client.Create(f.Context(), csr))
	f.syncAfter(time.Second)
	f.must(f.api.Get(f.Context(), client.ObjectKeyFromObject(csr), csr))
	got, admit := csr.Status.Conditions[0], refusal == ""
	if approved := got.Type == certificatesv1.CertificateApproved; approved != admit || f.trusts(name, host) != admit || !strings.Contains(got.Message, refusal) {
		f.Errorf("host %s as %s: %s %q, trusted %t; want %q", host, name, got.Type, got.Message, f.trusts(name, host), refusal)
	}
}

func TestJoins(t *testing.T) {
	f := newFixture(t)
	f.createToken("one")
	f.wantJoin("one", "b", "d", "already a member")
	f.wantJoin("one", "../d", "d", "does not name a node")
	f.wantJoin("one", "d", "d", "")
	f.wantJoin("one", "d", "d", "")
	f.wantJoin("one", "d", "e", "already used by d")
	f.wantJoin("one", "e", "e", "already used by d")
	f.wantJoin("unknown", "e", "e", "revoked")
	f.createToken("two")
	f.syncAfter(2 * time.Hour)
	f.wantJoin("two", "e", "e", "expired")
	if f.syncAfter(joinGrace); f.trusts("d", "d") || !f.trusts("b", "b") {
		t.Error("only the host that never got a Node must be revoked")
	}
}

func TestEviction(t *testing.T) {
	f := newFixture(t)
	f.createToken("before")
	f.must(f.client.Delete(t.Context(), node("c")))
	f.wantJoin("before", "c", "c", "revoked")
	if string(f.keys()[currentKey]) != "old" {
		t.Error("the key changed before the API server could load the revocation")
	}
	f.createToken("after")
	f.wantJoin("after", "c", "replacement", "")
	f.syncAfter(reloadDelay)
	f.reportKey("a")
	if !f.syncAfter(time.Hour) || string(f.keys()[previousKey]) != "old" {
		t.Fatalf("node b has only the old key, but the Secret has %q", f.keys())
	}
	f.reportKey("b")
	if f.syncAfter(time.Second) || len(f.keys()) != 1 || len(f.keys()[currentKey]) != keySize {
		t.Errorf("the rotation did not finish: %q", f.keys())
	}
}

func TestLossOfEtcdRevokesNobody(t *testing.T) {
	now := time.Now()
	m := &pki.Members{Hosts: map[string]pki.Member{"a": {ClusterUID: "first"}, "b": {ClusterUID: "first"}}}
	restored := []v1alpha1.Node{*node("a")}
	for _, after := range []time.Duration{0, time.Hour} {
		if revoked := revokeDeparted(m, "second", restored, now.Add(after)); len(revoked) > 0 {
			t.Fatalf("revoked %v during the restore", revoked)
		}
	}
	if revoked := revokeDeparted(m, "second", restored, now.Add(2*joinGrace)); !slices.Equal(revoked, []string{"b"}) {
		t.Errorf("revoked %v, want the host that was never restored", revoked)
	}
}

func TestRenewalRefusal(t *testing.T) {
	const prefix, group = v1alpha1.AgentUserPrefix, v1alpha1.AgentUserGroup
	nodes := []v1alpha1.Node{*node("a"), *node("leaving")}
	nodes[0].Spec.HostName = "a.example.com"
	nodes[1].DeletionTimestamp = new(metav1.Now())
	for _, test := range []struct {
		requester string
		subject   pkix.Name
		approve   bool
	}{
		{"a", pki.User(prefix+"a", group), true},
		{"a.example.com", pki.User(prefix+"a.example.com", group), true},
		{"a", pki.User(prefix+"b", group), false},
		{"a", pki.User(prefix+"a", group, pki.AdminGroup), false},
		{"a", pki.User(prefix + "a"), false},
		{"leaving", pki.User(prefix+"leaving", group), false},
		{"gone", pki.User(prefix+"gone", group), false},
	} {
		request, err := pki.NewRequest(test.subject, keyOf("a"))
		if err != nil {
			t.Fatal(err)
		}
		csr := &signingRequest{Spec: certificatesv1.CertificateSigningRequestSpec{Request: request, Username: prefix + test.requester}}
		if refusal := renewalRefusal(csr, nodes); (refusal == "") != test.approve {
			t.Errorf("%s asks for %s: refusal %q", test.requester, test.subject, refusal)
		}
	}
}
