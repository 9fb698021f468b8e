package join

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pki"
)

// servingCertificate returns the API server's certificate of a new cluster, and its CA.
func servingCertificate(t *testing.T, now time.Time) (tls.Certificate, *x509.Certificate) {
	t.Helper()
	c := pki.ControlPlane{Dir: t.TempDir(), RunDir: t.TempDir(), Host: pki.Host{Dir: t.TempDir()}, Node: "a"}
	if _, err := c.CreateCA(); err != nil {
		t.Fatal(err)
	}
	if err := c.Ensure(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(c.RunDir, "apiserver.pem")
	pair, err := tls.LoadX509KeyPair(path, path)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := x509.ParseCertificate(pair.Certificate[1])
	if err != nil {
		t.Fatal(err)
	}
	return pair, ca
}

func TestRefusalChangesNothing(t *testing.T) {
	other, _ := servingCertificate(t, time.Now())
	for name, test := range map[string]struct {
		clock, ttl time.Duration
		replace    func(*tls.Certificate)
		want       string
		sendsToken bool
	}{
		"wrong token":     {ttl: time.Hour, want: "token is wrong", sendsToken: true},
		"expired token":   {ttl: -time.Minute, want: "token expired at", sendsToken: true},
		"clock ahead":     {clock: -10 * time.Minute, want: "this host's clock"},
		"years behind":    {clock: 5 * pki.DefaultLifetime, want: "this host's clock"},
		"another cluster": {replace: func(c *tls.Certificate) { *c = other }, want: "not from the CA"},
		"broken chain": {
			replace: func(c *tls.Certificate) { c.Certificate[0], c.PrivateKey = other.Certificate[0], other.PrivateKey }, want: "not from the CA",
		},
	} {
		t.Run(name, func(t *testing.T) {
			now := time.Now().Add(test.clock)
			pair, ca := servingCertificate(t, now)
			if test.replace != nil {
				test.replace(&pair)
			}
			var sawToken atomic.Bool
			api := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				sawToken.CompareAndSwap(false, r.Header.Get("Authorization") != "")
				w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
				w.WriteHeader(http.StatusUnauthorized)
			}))
			api.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
			api.StartTLS()
			defer api.Close()

			host := pki.Host{Dir: t.TempDir()}
			err := Join(t.Context(), Invitation{
				Address: api.Listener.Addr().String(), Expires: now.Add(test.ttl),
				bootstrapToken: "abcdef.0123456789abcdef", caFingerprint: pki.Fingerprint(ca.RawSubjectPublicKeyInfo),
			}, host, "b")
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want %q", err, test.want)
			}
			if left, _ := os.ReadDir(host.Dir); len(left) > 0 || sawToken.Load() != test.sendsToken {
				t.Errorf("files left: %v; token sent: %t", left, sawToken.Load())
			}
		})
	}
}

var sampleToken = "q1.abcdef.0123456789abcdef.1900000000." + strings.Repeat("5a", 32)

func TestCommandQuotesIPv6(t *testing.T) {
	invitation, err := Parse("[2001:db8::1]:6443", sampleToken)
	if want := `quorate join \[2001:db8::1]:6443 ` + sampleToken; err != nil || invitation.Command() != want {
		t.Errorf("got %q, %v", invitation.Command(), err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("192.0.2.1:6443", sampleToken)
	f.Add("192.0.2.1:6443", sampleToken[:60])
	f.Add(sampleToken, "192.0.2.1:6443")
	f.Fuzz(func(t *testing.T, address, token string) {
		invitation, err := Parse(address, token)
		if err == nil && invitation.Token() != token {
			t.Errorf("%q became %q", token, invitation.Token())
		}
		if err != nil && strings.Contains(err.Error(), "0123456789abcdef") {
			t.Errorf("the error shows the secret: %v", err)
		}
	})
}
