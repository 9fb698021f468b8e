package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/client-go/util/cert"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// mutualTrust returns the verdicts of a kubeconfig on the server, and of the server on the kubeconfig.
func mutualTrust(t *testing.T, c ControlPlane, kubeconfig string) (onServer, onClient error) {
	t.Helper()
	must(t, c.Ensure(t.Context(), time.Now()))
	serving, servingErr := tls.LoadX509KeyPair(c.ServingFile(), c.ServingFile())
	roots, rootsErr := ReadRoots(kubeconfig)
	clients, clientsErr := cert.NewPool(filepath.Join(c.Dir, clientCAFile))
	must(t, errors.Join(servingErr, rootsErr, clientsErr))
	_, onServer = serving.Leaf.Verify(x509.VerifyOptions{Roots: roots})
	asClient := x509.VerifyOptions{Roots: clients, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	_, onClient = certificateOf(t, kubeconfig).Verify(asClient)
	return onServer, onClient
}

// TestRotation turns back after every single change. No host may ever be locked out.
func TestRotation(t *testing.T) {
	for turnAfter := range 12 {
		a, b := Host{Dir: t.TempDir()}, Host{Dir: t.TempDir()}
		c := ControlPlane{Dir: t.TempDir(), RunDir: t.TempDir(), Host: a, Node: "a", Server: "https://127.0.0.1"}
		ca, err := c.CreateCA()
		must(t, err)
		for node, h := range map[string]Host{"a": a, "b": b} {
			must(t, h.Configure(node, ca, []string{c.Server}, time.Now()))
			key, err := h.EnsureKey()
			must(t, err)
			must(t, UpdateMembers(t.Context(), c.Dir, func(m *Members) error { return m.Admit(node, key.Public(), time.Now()) }))
		}
		exported := filepath.Join(t.TempDir(), "exported")
		must(t, os.Link(b.AdminKubeconfig(), exported))
		key, err := os.ReadFile(filepath.Join(c.Dir, caKeyFile))
		must(t, err)
		r, err := NewRotation(Authority{Certificate: ca, Key: key})
		must(t, err)

		for change := 0; r.Active(); change++ {
			takeNext(t, &r, c, a, b)
			for _, h := range []Host{a, b} {
				must(t, errors.Join(mutualTrust(t, c, h.AgentKubeconfig())))
			}
			if change == turnAfter {
				r.TurnBack()
			}
			if len(r.Taken) == 2 {
				r.Advance()
			}
		}
		revoked := turnAfter >= 9
		onServer, onClient := mutualTrust(t, c, exported)
		if (onServer != nil) != revoked || (onClient != nil) != revoked {
			t.Errorf("turn after %d: the old kubeconfig gets %v and %v", turnAfter, onServer, onClient)
		}
		if b.TrustsCA(ca) == revoked || b.TrustsCA(r.New.Certificate) != revoked {
			t.Errorf("turn after %d: the host trusts the wrong CA", turnAfter)
		}
	}
}

func takeNext(t *testing.T, r *Rotation, c ControlPlane, hosts ...Host) {
	t.Helper()
	if r.Served {
		must(t, hosts[len(r.Taken)].Take(r, time.Now()))
		return
	}
	_, err := c.Take(t.Context(), r, time.Now())
	must(t, err)
	if restart, err := c.Take(t.Context(), r, time.Now()); restart || err != nil {
		t.Fatalf("repeating %s: restart %v, %v", r.Step, restart, err)
	}
	r.Served = true
}

func TestFrozenRotation(t *testing.T) {
	steps := []Step{StepTrust, StepAccept, StepSwitch, StepRevoke, StepRevert, StepCancel}
	frozen.Unchanged(t, "standalone/ca-rotation-steps.json", steps)
}
