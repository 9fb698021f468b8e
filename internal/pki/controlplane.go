package pki

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/client-go/util/cert"

	"github.com/quorate/quorate/api/v1alpha1"
)

// RunDir is the usual ControlPlane.RunDir.
const RunDir = "/run/quorate-control-plane/pki"

const (
	caCertFile         = "ca.crt"
	caKeyFile          = "ca.key"
	servingFile        = "apiserver.pem"
	serviceAccountFile = "service-account.key"
	managerName        = "manager"
	controllersName    = "controller-manager"
	ownName            = "control-plane"
)

// ControlPlane provides the credentials of the control plane on the host that runs it.
type ControlPlane struct {
	// Dir has the cluster's CA and its Members. It moves between hosts with etcd's data.
	Dir string
	// RunDir, on a tmpfs, has every key that gives access to the API, so that none is replicated to another host.
	RunDir string
	Host   Host
	Node   string
	// Server is the URL at which the manager and the controllers reach the API server.
	Server string
	// Names are additional addresses and DNS names for the API server's certificate.
	Names []string
}

// CreateCA creates the cluster's CA unless it exists, and returns its certificate in PEM.
func (c ControlPlane) CreateCA() ([]byte, error) {
	path := filepath.Join(c.Dir, caCertFile)
	if existing, err := os.ReadFile(path); !errors.Is(err, fs.ErrNotExist) {
		return existing, err
	}
	key, err := ensureKey(filepath.Join(c.Dir, caKeyFile))
	if err != nil {
		return nil, err
	}
	encoded, err := newCACertificate(key)
	if err != nil {
		return nil, err
	}
	return encoded, writeIfChanged(path, encoded)
}

func newCACertificate(key crypto.Signer) ([]byte, error) {
	template := caTemplate("quorate-ca")
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("creating the cluster's CA: %w", err)
	}
	return EncodeCertificate(der), nil
}

func (c ControlPlane) readCA() (issuer, error) {
	certificates, err := cert.CertsFromFile(filepath.Join(c.Dir, caKeyFile))
	if neverRotated := err != nil; neverRotated {
		certificates, err = cert.CertsFromFile(filepath.Join(c.Dir, caCertFile))
	}
	if err != nil {
		return issuer{}, fmt.Errorf("reading the cluster's CA: %w", err)
	}
	key, err := readKey(filepath.Join(c.Dir, caKeyFile))
	return issuer{certificate: certificates[0], key: key}, err
}

// Ensure creates the files that the flags name, and renews those that are due. The servers reload them. It also lists this host
// as a member: root on the host that has etcd's data is an administrator in any case.
func (c ControlPlane) Ensure(ctx context.Context, now time.Time) error {
	clusterCA, err := c.readCA()
	if err != nil {
		return err
	}
	key, err := c.Host.EnsureKey()
	if err != nil {
		return err
	}
	if _, err := ensureKey(c.runFile(serviceAccountFile)); err != nil {
		return err
	}
	hostCA := issuer{certificate: caTemplate(HostPrefix + c.Node), key: key}
	lifetime := c.Host.lifetime()
	ensureClient := func(name, user, group string, lifetime time.Duration) error {
		pair := c.runFile(name + ".pem")
		k := newKubeconfig(EncodeCertificate(clusterCA.certificate.Raw), []string{c.Server})
		k.user().ClientCertificate, k.user().ClientKey = pair, pair
		return errors.Join(hostCA.ensurePair(pair, clientTemplate(User(user, group)), lifetime, now), k.write(c.runFile(name+".conf")))
	}
	return errors.Join(
		clusterCA.ensurePair(c.runFile(servingFile), c.servingTemplate(), lifetime, now),
		ensureClient(managerName, v1alpha1.ManagerUser, v1alpha1.ManagerUserGroup, lifetime),
		// The garbage collector must be able to delete anything. It reloads its certificate only every five minutes.
		ensureClient(controllersName, "system:kube-controller-manager", AdminGroup, max(lifetime, time.Hour)),
		ensureClient(ownName, ControlPlaneUser, AdminGroup, max(lifetime, time.Hour)),
		UpdateMembers(ctx, c.Dir, func(m *Members) error { return m.Admit(c.Node, key.Public(), now) }),
	)
}

func (c ControlPlane) servingTemplate() x509.Certificate {
	template := x509.Certificate{Subject: User("kube-apiserver"), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	for _, name := range append([]string{ServerName, "localhost", "127.0.0.1", "::1"}, c.Names...) {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	return template
}

// ensurePair keeps a certificate and its key in one file, so that they change together.
func (i issuer) ensurePair(path string, template x509.Certificate, lifetime time.Duration, now time.Time) error {
	if pair, err := tls.LoadX509KeyPair(path, path); err == nil {
		old := pair.Leaf
		sameNames := slices.Equal(old.DNSNames, template.DNSNames) && slices.EqualFunc(old.IPAddresses, template.IPAddresses, net.IP.Equal)
		if sameNames && Lifetime(old) == lifetime && i.signed(old) && !due(old, now) {
			return nil
		}
	}
	chain, key, err := i.issue(template, lifetime, now)
	if err != nil {
		return err
	}
	if slices.Contains(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth) {
		chain = append(chain, EncodeCertificate(i.certificate.Raw)...) // a joining host gets the CA from the TLS handshake
	}
	return writeIfChanged(path, append(chain, key...))
}

func (c ControlPlane) runFile(name string) string { return filepath.Join(c.RunDir, name) }

// APIServerFlags are kube-apiserver's flags for TLS, authentication and authorization.
func (c ControlPlane) APIServerFlags() []string {
	return []string{
		"--tls-cert-file=" + c.runFile(servingFile),
		"--tls-private-key-file=" + c.runFile(servingFile),
		"--client-ca-file=" + filepath.Join(c.Dir, clientCAFile),
		"--service-account-key-file=" + c.runFile(serviceAccountFile),
		"--service-account-signing-key-file=" + c.runFile(serviceAccountFile),
		"--service-account-issuer=https://kubernetes.default.svc",
		"--enable-bootstrap-token-auth=true",
		"--authorization-mode=RBAC",
	}
}

// ServingFile has the API server's certificate and key.
func (c ControlPlane) ServingFile() string { return c.runFile(servingFile) }

// ControllerManagerFlags are kube-controller-manager's flags for its credentials.
func (c ControlPlane) ControllerManagerFlags() []string {
	return []string{"--kubeconfig=" + c.runFile(controllersName+".conf")}
}

// ManagerFlags are quorate-manager's flags for its credentials, and for admitting and revoking hosts.
func (c ControlPlane) ManagerFlags() []string {
	return []string{"--kubeconfig=" + c.runFile(managerName+".conf"), "--pki-dir=" + c.Dir}
}

// ControlPlaneUser maintains the control plane's own objects. The audit log tells it from people by that name.
const ControlPlaneUser = "quorate:control-plane"

// OwnKubeconfig is the kubeconfig of ControlPlaneUser.
func (c ControlPlane) OwnKubeconfig() string { return c.runFile(ownName + ".conf") }

// LinkMetricsDir creates a --metrics-cert-dir with the API server's certificate, which admits the API's clients.
func (c ControlPlane) LinkMetricsDir() (string, error) {
	dir := c.runFile("metrics")
	return dir, errors.Join(
		os.RemoveAll(dir),
		os.Mkdir(dir, 0o700),
		os.Symlink(c.ServingFile(), filepath.Join(dir, "tls.crt")),
		os.Symlink(c.ServingFile(), filepath.Join(dir, "tls.key")),
		os.Symlink(filepath.Join(c.Dir, clientCAFile), filepath.Join(dir, "ca.crt")),
	)
}
