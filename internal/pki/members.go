package pki

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/util/cert"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
)

const (
	membersFile   = "members.json"
	membersFormat = 1
	// clientCAFile is derived from membersFile. The API server watches it.
	clientCAFile = "clients.crt"
)

// Members lists the hosts that the API server trusts. It is a file beside etcd's data, because the API server needs it to start.
type Members struct {
	// Hosts is keyed by node name.
	Hosts map[string]Member `json:"hosts"`
	// RevokedAt is the time of the last revocation, until the join tokens and the heartbeat key from before it are replaced.
	RevokedAt time.Time `json:"revokedAt,omitzero"`
}

// Member is a trusted host.
type Member struct {
	// Certificate is the host's CA certificate in DER.
	Certificate []byte    `json:"certificate"`
	AdmittedAt  time.Time `json:"admittedAt"`
	// ClusterUID identifies the Cluster object in which the host's Node was last seen. It is empty until the join completes.
	ClusterUID string `json:"clusterUID,omitempty"`
	// Next is trusted besides Certificate during a Rotation.
	Next []byte `json:"next,omitempty"`
}

// Trusts reports whether a node is listed with this key.
func (m *Members) Trusts(node string, key crypto.PublicKey) bool {
	return certifies(m.Hosts[node].Certificate, key) || certifies(m.Hosts[node].Next, key)
}

func certifies(der []byte, key crypto.PublicKey) bool {
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return false
	}
	listed, ok := certificate.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return ok && listed.Equal(key)
}

// Admit lists a node with a key, in place of any other key.
func (m *Members) Admit(node string, key crypto.PublicKey, now time.Time) error {
	if m.Trusts(node, key) {
		return nil
	}
	der, err := hostCertificate(node, key)
	if err != nil {
		return err
	}
	m.Hosts[node] = Member{Certificate: der, AdmittedAt: now}
	return nil
}

func hostCertificate(node string, key crypto.PublicKey) ([]byte, error) {
	// The signature of a trust anchor is never verified. A throwaway key makes sure that it chains to nothing.
	signer, _, err := newKey()
	if err != nil {
		return nil, err
	}
	template := caTemplate(HostPrefix + node)
	der, err := x509.CreateCertificate(rand.Reader, template, template, key, signer)
	if err != nil {
		return nil, fmt.Errorf("creating the CA certificate of node %s: %w", node, err)
	}
	return der, nil
}

// Lists reports whether the files of a ControlPlane.Dir make the API server trust a node.
func Lists(files map[string][]byte, node string) bool {
	hosts, _ := cert.ParseCertsPEM(files[clientCAFile])
	return slices.ContainsFunc(hosts, func(c *x509.Certificate) bool { return c.Subject.CommonName == HostPrefix+node })
}

// UpdateMembers changes the list in a control plane's directory under a lock, and publishes it to the API server.
func UpdateMembers(ctx context.Context, dir string, change func(*Members) error) error {
	unlock, err := durable.LockDir(ctx, dir)
	if err != nil {
		return err
	}
	defer unlock()
	path := filepath.Join(dir, membersFile)
	members, err := durable.JSON[Members]{Format: membersFormat}.Read(path)
	if errors.Is(err, fileformat.ErrNewer) {
		return err
	}
	if err = cmp.Or(err, members.validate()); err != nil {
		if members, err = recoverMembers(dir, err); err != nil {
			return err
		}
	}
	if err := change(&members); err != nil {
		return err
	}
	raw, err := fileformat.Marshal(membersFormat, members)
	if err != nil {
		return err
	}
	if err := writeIfChanged(path, raw); err != nil {
		return err
	}
	var bundle []byte
	for _, node := range slices.Sorted(maps.Keys(members.Hosts)) {
		bundle = append(bundle, EncodeCertificate(members.Hosts[node].Certificate)...)
		if next := members.Hosts[node].Next; next != nil {
			bundle = append(bundle, EncodeCertificate(next)...)
		}
	}
	return writeIfChanged(filepath.Join(dir, clientCAFile), bundle)
}

// validate keeps damage out of the API server's copy: one bad certificate there prevents its start.
func (m *Members) validate() error {
	if len(m.Hosts) == 0 {
		return errors.New("no host is listed")
	}
	for node, member := range m.Hosts {
		if _, err := x509.ParseCertificate(member.Certificate); err != nil {
			return fmt.Errorf("node %q: %w", node, err)
		}
		if _, err := x509.ParseCertificate(member.Next); err != nil && member.Next != nil {
			return fmt.Errorf("node %q: %w", node, err)
		}
	}
	return nil
}

// recoverMembers rebuilds a lost or corrupt list from the API server's copy. A new cluster has neither.
func recoverMembers(dir string, cause error) (Members, error) {
	certificates, err := cert.CertsFromFile(filepath.Join(dir, clientCAFile))
	isNew := errors.Is(cause, fs.ErrNotExist) && errors.Is(err, fs.ErrNotExist)
	if err != nil && !isNew {
		return Members{}, fmt.Errorf("the list of trusted hosts is damaged; restore %s from a backup: %w", dir, errors.Join(cause, err))
	}
	members := Members{Hosts: map[string]Member{}}
	for _, c := range certificates {
		node := strings.TrimPrefix(c.Subject.CommonName, HostPrefix)
		member, listed := members.Hosts[node]
		if listed {
			member.Next = c.Raw
		} else {
			member = Member{Certificate: c.Raw, AdmittedAt: time.Now()}
		}
		members.Hosts[node] = member
	}
	return members, nil
}
