package renewal

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/pkg/apiservers"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newRenewer returns the renewer of a host without a key of its own, whose API server is handler.
func newRenewer(t *testing.T, handler http.HandlerFunc) *Renewer {
	t.Helper()
	c := pki.ControlPlane{Dir: t.TempDir(), RunDir: t.TempDir(), Host: pki.Host{Dir: t.TempDir()}, Node: "a"}
	ca, err := c.CreateCA()
	must(t, err)
	must(t, c.Ensure(t.Context(), time.Now()))
	serving := filepath.Join(c.RunDir, "apiserver.pem")
	pair, err := tls.LoadX509KeyPair(serving, serving)
	must(t, err)
	api := httptest.NewUnstartedServer(handler)
	api.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert}
	api.StartTLS()
	t.Cleanup(api.Close)
	must(t, c.Host.Configure("a", ca, []string{api.URL}, time.Now().AddDate(0, -9, 0)))
	servers, err := apiservers.Load(c.Host.AdminKubeconfig(), nil)
	must(t, err)
	return &Renewer{Kubeconfig: c.Host.AdminKubeconfig(), Servers: servers, Now: time.Now}
}

func TestAnswers(t *testing.T) {
	signer, err := pki.Host{Dir: t.TempDir()}.EnsureKey()
	must(t, err)
	sign := func(user string, extension time.Duration) func(*signingRequest, *x509.Certificate) {
		return func(csr *signingRequest, old *x509.Certificate) {
			template := &x509.Certificate{Subject: pki.Admin(user), NotBefore: time.Now(), NotAfter: old.NotAfter.Add(extension)}
			der, _ := x509.CreateCertificate(rand.Reader, template, template, old.PublicKey, signer)
			csr.Status.Certificate = pki.EncodeCertificate(der)
		}
	}
	for problem, answer := range map[string]func(*signingRequest, *x509.Certificate){
		"":                 sign("a", time.Hour),
		"another user":     sign("b", time.Hour),
		"expires no later": sign("a", 0),
		"waiting":          func(*signingRequest, *x509.Certificate) {},
		"Denied: evicted": func(csr *signingRequest, _ *x509.Certificate) {
			csr.Status.Conditions = []metav1.Condition{{Type: "Denied", Message: "evicted"}}
		},
	} {
		var presented atomic.Pointer[x509.Certificate]
		r := newRenewer(t, func(w http.ResponseWriter, request *http.Request) {
			presented.Store(request.TLS.PeerCertificates[0])
			var csr signingRequest
			answer(&csr, presented.Load())
			json.NewEncoder(w).Encode(csr)
		})
		old := r.Servers.ClientCertificate()
		r.step(t.Context())
		_, err := getOrCreate(t.Context(), r.Servers.Config(), "any", nil)
		must(t, err)
		if renewed := !presented.Load().Equal(old); renewed != (problem == "") || !strings.Contains(r.lastError, problem) {
			t.Errorf("want %q: renewed %t, error %q", problem, renewed, r.lastError)
		}
	}
}

func TestBacksOffWithoutPermission(t *testing.T) {
	var requests atomic.Int32
	r := newRenewer(t, func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusForbidden)
	})
	for minute := range 180 {
		r.Now = func() time.Time { return time.Now().Add(time.Duration(minute) * time.Minute) }
		r.step(t.Context())
	}
	if n := requests.Load(); n < 2 || n > 20 || !strings.Contains(r.lastError, "approveAgentRenewals") {
		t.Errorf("%d requests in three hours, error %q", n, r.lastError)
	}
}
