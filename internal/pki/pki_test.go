package pki

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"k8s.io/client-go/util/cert"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

var (
	start   = time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)
	servers = []string{"https://192.0.2.1:6443", "https://192.0.2.2:6443"}
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCluster(t *testing.T) ControlPlane {
	t.Helper()
	c := ControlPlane{Dir: t.TempDir(), RunDir: t.TempDir(), Host: Host{Dir: t.TempDir()}, Node: "a", Server: servers[0]}
	ca, err := c.CreateCA()
	must(t, err)
	must(t, c.Host.Configure(c.Node, ca, servers, start))
	must(t, c.Ensure(t.Context(), start))
	return c
}

func certificateOf(t *testing.T, kubeconfig string) *x509.Certificate {
	t.Helper()
	pair, err := ReadClientCertificate(kubeconfig)
	must(t, err)
	return pair.Leaf
}

// authenticate verifies a client as the API server does.
func authenticate(t *testing.T, c ControlPlane, client *x509.Certificate, now time.Time) error {
	t.Helper()
	roots, err := cert.NewPool(filepath.Join(c.Dir, clientCAFile))
	must(t, err)
	_, err = client.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	return err
}

func TestRenewal(t *testing.T) {
	for name, test := range map[string]struct {
		now     time.Time
		renewed bool
	}{
		"not due":        {start.AddDate(0, 7, 0), false},
		"due":            {start.AddDate(0, 9, 0), true},
		"long expired":   {start.AddDate(30, 0, 0), true},
		"clock set back": {start.AddDate(-3, 0, 0), true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			must(t, errors.Join(c.Host.Renew(test.now), c.Ensure(t.Context(), test.now)))
			for _, path := range []string{c.Host.AgentKubeconfig(), c.Host.AdminKubeconfig(), c.runFile("manager.conf"), c.runFile("controller-manager.conf")} {
				got := certificateOf(t, path)
				must(t, authenticate(t, c, got, test.now))
				if renewed := !got.NotBefore.Equal(start.AddDate(0, 0, -1)); renewed != test.renewed || Lifetime(got) != DefaultLifetime {
					t.Errorf("%s is valid from %s to %s", path, got.NotBefore, got.NotAfter)
				}
			}
			serving, err := tls.LoadX509KeyPair(c.runFile(servingFile), c.runFile(servingFile))
			must(t, err)
			roots, err := cert.NewPool(filepath.Join(c.Dir, caCertFile))
			must(t, err)
			_, err = serving.Leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: test.now, DNSName: ServerName})
			must(t, err)
		})
	}
}

func TestRenewalKeepsSettings(t *testing.T) {
	h := newCluster(t).Host
	k, err := readKubeconfig(h.AdminKubeconfig())
	must(t, err)
	k.Contexts[entryName].Namespace = "shop"
	must(t, errors.Join(k.write(h.AdminKubeconfig()), h.Reissue(time.Hour, start), h.Renew(start.AddDate(0, 0, 1))))
	k, err = readKubeconfig(h.AdminKubeconfig())
	must(t, err)
	if k.Contexts[entryName].Namespace != "shop" || Lifetime(k.certificate()) != time.Hour || !slices.Equal(k.servers(), servers) {
		t.Errorf("context %+v, lifetime %s, servers %v", k.Contexts[entryName], Lifetime(k.certificate()), k.servers())
	}
}

func TestDamagedFileIsRestored(t *testing.T) {
	c := newCluster(t)
	other := c
	other.Node, other.Host = "b", Host{Dir: t.TempDir()} // its Ensure cannot list host a again
	for _, path := range []string{c.Host.AgentKubeconfig(), c.Host.AdminKubeconfig(), filepath.Join(c.Dir, membersFile), filepath.Join(c.Dir, clientCAFile)} {
		for _, content := range []string{"missing", "", "\x00\x00\x00", "{", "{}", "null", `{"hosts":{"a":{"certificate":"AAAA"}}}`} {
			must(t, os.Remove(path))
			if content != "missing" {
				must(t, os.WriteFile(path, []byte(content), 0o600))
			}
			must(t, errors.Join(c.Host.Renew(start), other.Ensure(t.Context(), start)))
			for _, kubeconfig := range []string{c.Host.AgentKubeconfig(), c.Host.AdminKubeconfig()} {
				if err := authenticate(t, c, certificateOf(t, kubeconfig), start); err != nil {
					t.Fatalf("after %s was %q: %v", path, content, err)
				}
			}
		}
	}
}

func TestDamageDoesNotSpread(t *testing.T) {
	h := newCluster(t).Host
	k, err := readKubeconfig(h.AgentKubeconfig())
	must(t, err)
	ca := k.ca()
	k.setServers(ca[:100], servers)
	must(t, errors.Join(k.write(h.AgentKubeconfig()), h.Renew(start)))
	if profile, err := readProfile(h.AgentKubeconfig()); err != nil || !slices.Equal(profile.CA, ca) {
		t.Errorf("the CA was not restored from admin.conf: %v", err)
	}
}

func TestNewerListIsNotReplaced(t *testing.T) {
	c := newCluster(t)
	must(t, os.WriteFile(filepath.Join(c.Dir, membersFile), []byte(`{"format":2}`), 0o600))
	if err := c.Ensure(t.Context(), start); !errors.Is(err, fileformat.ErrNewer) {
		t.Errorf("got %v", err)
	}
}

func TestFormerAPIHostIsRevoked(t *testing.T) {
	former := newCluster(t)
	c := ControlPlane{Dir: former.Dir, RunDir: t.TempDir(), Host: Host{Dir: t.TempDir()}, Node: "b", Server: servers[0]}
	must(t, c.Ensure(t.Context(), start))
	must(t, UpdateMembers(t.Context(), c.Dir, func(m *Members) error {
		delete(m.Hosts, former.Node)
		return nil
	}))
	must(t, authenticate(t, c, certificateOf(t, c.runFile("manager.conf")), start))
	clusterCA, err := c.readCA()
	must(t, err)
	must(t, clusterCA.ensurePair(former.runFile("manager.pem"), clientTemplate(Admin("a")), time.Hour, start))
	for _, path := range []string{former.Host.AdminKubeconfig(), former.runFile("controller-manager.conf"), former.runFile("manager.conf")} {
		if authenticate(t, c, certificateOf(t, path), start) == nil {
			t.Errorf("%s is still accepted", path)
		}
	}
}

func TestReplaceClientCertificate(t *testing.T) {
	c := newCluster(t)
	link := filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink(c.Host.AgentKubeconfig(), link))
	ca, err := c.readCA()
	must(t, err)
	for path, target := range map[string]string{link: c.Host.AgentKubeconfig(), c.runFile("manager.conf"): c.runFile("manager.conf")} {
		old := certificateOf(t, path)
		if ReplaceClientCertificate(path, EncodeCertificate(ca.certificate.Raw)) == nil || !certificateOf(t, path).Equal(old) {
			t.Errorf("%s accepted a certificate for another key", path)
		}
		der, err := x509.CreateCertificate(rand.Reader, old, ca.certificate, old.PublicKey, ca.key)
		must(t, err)
		must(t, ReplaceClientCertificate(path, EncodeCertificate(der)))
		if !slices.Equal(certificateOf(t, target).Raw, der) {
			t.Errorf("%s still has the old certificate", target)
		}
	}
}

func TestFrozenMembers(t *testing.T) {
	path, file := filepath.Join(t.TempDir(), membersFile), durable.JSON[*Members]{Format: membersFormat}
	frozen.File(t, "state/members.json", path, func(m *Members) error { return file.Write(path, m) }, func() (*Members, error) { return file.Read(path) })
}
