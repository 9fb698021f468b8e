package apiservers

import (
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pki"
)

func TestFollowsRoots(t *testing.T) {
	host := pki.Host{Dir: t.TempDir()}
	plane := pki.ControlPlane{Dir: t.TempDir(), RunDir: t.TempDir(), Host: host, Node: "a", Server: "https://127.0.0.1"}
	own, ownErr := plane.CreateCA()
	other, otherErr := pki.ControlPlane{Dir: t.TempDir()}.CreateCA()
	ensureErr := plane.Ensure(t.Context(), time.Now())
	pair, err := tls.LoadX509KeyPair(plane.ServingFile(), plane.ServingFile())
	if err := errors.Join(ownErr, otherErr, ensureErr, err); err != nil {
		t.Fatal(err)
	}
	api := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	api.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	api.Config.SetKeepAlivesEnabled(false)
	api.StartTLS()
	defer api.Close()
	trust := func(ca []byte) {
		if err := host.Configure("a", ca, []string{api.URL}, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	trust(own)
	servers, err := Load(host.AgentKubeconfig(), nil)
	if err != nil {
		t.Fatal(err)
	}
	trust(other)
	if err := servers.Check(t.Context(), time.Minute); !errors.As(err, new(*tls.CertificateVerificationError)) {
		t.Errorf("with a CA that is no longer trusted: %v", err)
	}
	trust(append(other, own...))
	if err := servers.Check(t.Context(), time.Minute); err != nil {
		t.Errorf("with both CAs: %v", err)
	}
}
