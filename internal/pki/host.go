package pki

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/cert"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
)

const (
	// HostDir is where a host keeps its credentials.
	HostDir = "/etc/quorate"
	// HostPrefix and the node's name are the common name of a host's CA.
	HostPrefix = "quorate:host:"

	lockTimeout   = 10 * time.Second
	damagedSuffix = ".damaged"
)

// Host is the directory with a host's key and its two kubeconfigs.
type Host struct{ Dir string }

// AgentKubeconfig is the path of the agent's kubeconfig.
func (h Host) AgentKubeconfig() string { return filepath.Join(h.Dir, "kubeconfig") }

// AdminKubeconfig is the path of root's kubeconfig.
func (h Host) AdminKubeconfig() string { return filepath.Join(h.Dir, "admin.conf") }

func (h Host) keyPath() string { return filepath.Join(h.Dir, "host.key") }

// HasKey reports whether the host signs its own certificates.
func (h Host) HasKey() bool {
	_, err := os.Stat(h.keyPath())
	return err == nil
}

// EnsureKey returns the host's key, and creates it if there is none.
func (h Host) EnsureKey() (crypto.Signer, error) { return ensureKey(h.keyPath()) }

// Candidate holds the key of a join in progress, so that a refused join leaves the host's own files unchanged.
func (h Host) Candidate() Host { return Host{Dir: filepath.Join(h.Dir, "joining")} }

// PromoteCandidate replaces the host's key with the candidate's.
func (h Host) PromoteCandidate() error {
	if err := os.Rename(h.Candidate().keyPath(), h.keyPath()); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(h.Dir), os.RemoveAll(h.Candidate().Dir))
}

// Remove deletes the host's credentials. The key goes first, so that a running agent cannot restore the kubeconfigs.
func (h Host) Remove() error {
	rotations := filepath.Join(h.Dir, rotationsDir)
	for _, path := range []string{h.keyPath(), h.AgentKubeconfig(), h.AdminKubeconfig(), h.Candidate().Dir, rotations} {
		if err := errors.Join(os.RemoveAll(path), os.RemoveAll(path+damagedSuffix)); err != nil {
			return err
		}
	}
	return nil
}

// Profile is what both kubeconfigs of a host are made from.
type Profile struct {
	Node string
	// CA is the cluster's CA certificate in PEM.
	CA []byte
	// Servers are the URLs of the API server, the virtual IP first.
	Servers  []string
	Lifetime time.Duration
}

// Profile reads the profile from the agent's kubeconfig or, if that is damaged, from root's.
func (h Host) Profile() (Profile, error) {
	profile, agentErr := readProfile(h.AgentKubeconfig())
	if agentErr == nil {
		return profile, nil
	}
	profile, adminErr := readProfile(h.AdminKubeconfig())
	if adminErr != nil {
		return Profile{}, errors.Join(agentErr, adminErr)
	}
	return profile, nil
}

func readProfile(path string) (Profile, error) {
	k, err := readKubeconfig(path)
	if err != nil {
		return Profile{}, err
	}
	certificate := k.certificate()
	if certificate == nil {
		return Profile{}, fmt.Errorf("%s has no usable client certificate", path)
	}
	if _, err := cert.ParseCertsPEM(k.ca()); err != nil || slices.Contains(k.servers(), "") {
		return Profile{}, fmt.Errorf("%s lacks the cluster's CA or address", path)
	}
	node, byHost := strings.CutPrefix(certificate.Issuer.CommonName, HostPrefix)
	if !byHost {
		return Profile{}, fmt.Errorf("%s was not written by quorate init or quorate join", path)
	}
	return Profile{Node: node, CA: k.ca(), Servers: k.servers(), Lifetime: Lifetime(certificate)}, nil
}

func (h Host) lifetime() time.Duration {
	profile, _ := h.Profile() // a host without a profile gets the default
	return cmp.Or(profile.Lifetime, DefaultLifetime)
}

// Configure creates the host's key and both kubeconfigs. It keeps whatever is already correct.
func (h Host) Configure(node string, ca []byte, servers []string, now time.Time) error {
	if _, err := h.EnsureKey(); err != nil {
		return err
	}
	return h.locked(func() error {
		return h.write(Profile{Node: node, CA: ca, Servers: servers, Lifetime: h.lifetime()}, now, false)
	})
}

// SetServers replaces the API server's URLs in both kubeconfigs.
func (h Host) SetServers(servers []string) error {
	return h.update(func(p Profile) error {
		p.Servers = servers
		return h.write(p, time.Now(), false)
	})
}

// AddServers appends the URLs that the kubeconfigs lack.
func (h Host) AddServers(servers []string) error {
	return h.update(func(p Profile) error {
		for _, server := range servers {
			if !slices.Contains(p.Servers, server) {
				p.Servers = append(p.Servers, server)
			}
		}
		return h.write(p, time.Now(), false)
	})
}

// Renew replaces the certificates that are due or expired, and restores a missing or damaged kubeconfig from the other one.
func (h Host) Renew(now time.Time) error {
	return h.update(func(p Profile) error { return h.write(p, now, false) })
}

// Reissue replaces both certificates. A lifetime other than zero also applies to all later renewals on this host.
func (h Host) Reissue(lifetime time.Duration, now time.Time) error {
	return h.update(func(p Profile) error {
		p.Lifetime = cmp.Or(lifetime, p.Lifetime)
		return h.write(p, now, true)
	})
}

// Issue returns a self-contained kubeconfig for a user. It works until it expires or this host is evicted.
func (h Host) Issue(p Profile, user pkix.Name, now time.Time) ([]byte, error) {
	ca, err := h.issuer(p.Node)
	if err != nil {
		return nil, err
	}
	k := newKubeconfig(p.CA, p.Servers)
	k.user().ClientCertificateData, k.user().ClientKeyData, err = ca.issue(clientTemplate(user), p.Lifetime, now)
	if err != nil {
		return nil, err
	}
	return clientcmd.Write(*k.Config)
}

// Admin is the user of root on a node.
func Admin(node string) pkix.Name { return User("quorate:admin:"+node, AdminGroup) }

func (h Host) issuer(node string) (issuer, error) {
	key, err := readKey(h.keyPath())
	return issuer{certificate: caTemplate(HostPrefix + node), key: key}, err
}

// locked keeps the agent's renewal from undoing a command's change.
func (h Host) locked(change func() error) error {
	ctx, cancel := context.WithTimeout(context.Background(), lockTimeout)
	defer cancel()
	key, err := os.Open(h.keyPath())
	if err != nil {
		return err
	}
	defer key.Close()
	if err := durable.LockOpen(ctx, key); err != nil {
		return err
	}
	return change()
}

func (h Host) update(change func(Profile) error) error {
	return h.locked(func() error {
		profile, err := h.Profile()
		if err != nil {
			return err
		}
		return change(profile)
	})
}

func (h Host) write(p Profile, now time.Time, force bool) error {
	if len(p.Servers) == 0 {
		return errors.New("a kubeconfig needs the URL of at least one API server")
	}
	ca, err := h.issuer(p.Node)
	if err != nil {
		return err
	}
	writeFor := func(user pkix.Name, path string) error {
		k, err := readKubeconfig(path)
		if err != nil {
			// The damage may be a typing error in an administrator's additions, so the file is kept.
			if err := os.Rename(path, path+damagedSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			k = newKubeconfig(p.CA, p.Servers)
		}
		k.setServers(p.CA, p.Servers)
		old := k.certificate()
		usable := old != nil && ca.signed(old) && !due(old, now)
		if force || !usable {
			k.user().ClientCertificateData, k.user().ClientKeyData, err = ca.issue(clientTemplate(user), p.Lifetime, now)
			if err != nil {
				return err
			}
		}
		return k.write(path)
	}
	agent := User(v1alpha1.AgentUserPrefix+p.Node, v1alpha1.AgentUserGroup)
	return errors.Join(writeFor(agent, h.AgentKubeconfig()), writeFor(Admin(p.Node), h.AdminKubeconfig()))
}
