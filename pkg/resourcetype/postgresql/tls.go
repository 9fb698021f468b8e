package postgresql

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/typespec/pgconf"
)

const (
	// keyPairFile and caFile are in the run directory.
	keyPairFile = "server.pem"
	caFile      = "ca.pem"
	maxPEMFile  = 64 << 10
	// trustPoll is how often a streaming standby asks for changes of the primary's access.
	trustPoll = 3 * time.Second
)

var validServerName = regexp.MustCompile(`^[A-Za-z0-9.-]*$`)

// credentials are checked copies of the spec's TLS files. The server reads only these, so damage to the originals cannot stop it.
type credentials struct {
	KeyPair    string `json:"keyPair"`
	CA         string `json:"ca"`
	ServerName string `json:"serverName,omitempty"`
	// Parameters are lines of postgresql.conf, such as ssl_ciphers.
	Parameters string `json:"parameters,omitempty"`
	// RenewBy is when nine tenths of the lifetime of a certificate in the chain are over, and Expires is its end, in Unix time.
	RenewBy int64 `json:"renewBy"`
	Expires int64 `json:"expires"`
}

func (c credentials) enabled() bool { return c.KeyPair != "" }

func (c credentials) settings(dir string) string {
	if !c.enabled() {
		return ""
	}
	pair := filepath.Join(dir, keyPairFile)
	return c.Parameters + "ssl = on\n" + pgconf.Line("ssl_cert_file", pair) + pgconf.Line("ssl_key_file", pair) +
		pgconf.Line("ssl_ca_file", filepath.Join(dir, caFile))
}

// credentialsStamp changes with the spec's tls and with its files.
func (s *server) credentialsStamp() string {
	spec := s.spec.TLS
	if spec == nil {
		return ""
	}
	stamp := fmt.Sprintln(*spec)
	for _, path := range []string{spec.CertificateFile, spec.KeyFile, spec.CAFile} {
		var stat unix.Stat_t
		err := unix.Stat(path, &stat)
		stamp += fmt.Sprintln(stat.Ino, stat.Size, stat.Ctim, err)
	}
	return stamp
}

func (s *server) readCredentials(ctx context.Context) (credentials, error) {
	spec := s.spec.TLS
	if spec == nil {
		return credentials{}, nil
	}
	var files [3]string
	for n, path := range []string{spec.CertificateFile, spec.KeyFile, spec.CAFile} {
		var err error
		if files[n], err = s.readAsServer(ctx, path); err != nil {
			return credentials{}, fmt.Errorf("reading %s as the user postgres: %w", path, err)
		}
	}
	c := credentials{KeyPair: files[0] + files[1], CA: files[2], ServerName: spec.ServerName}
	for _, p := range s.spec.Parameters {
		if isTLSParameter(p.Name) {
			c.Parameters += pgconf.Line(strings.ToLower(p.Name), p.Value)
		}
	}
	chain, err := c.verify()
	if err != nil {
		return credentials{}, fmt.Errorf("checking %s with %s and %s: %w", spec.CertificateFile, spec.KeyFile, spec.CAFile, err)
	}
	for _, cert := range chain {
		if end := cert.NotAfter.Unix(); c.Expires == 0 || end < c.Expires {
			c.Expires, c.RenewBy = end, end-(end-cert.NotBefore.Unix())/10
		}
	}
	return c, nil
}

// readAsServer reads a file with the permissions of the user postgres, so that a spec cannot obtain a key that only root may read.
func (s *server) readAsServer(ctx context.Context, path string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	output, err := s.runTool(ctx, "/usr/bin/head", "-c", strconv.Itoa(maxPEMFile), "--", path)
	var text strings.Builder
	for line := range strings.Lines(output) { // nodes compare the text, whatever its line endings
		text.WriteString(strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r") + "\n")
	}
	switch {
	case text.Len() >= maxPEMFile:
		return "", fmt.Errorf("it must be smaller than %d KiB", maxPEMFile>>10)
	case err != nil && !strings.HasPrefix(text.String(), "/usr/bin/head:"):
		return "", errors.New("the read did not complete") // err may quote a part of the key
	}
	return strings.ToValidUTF8(text.String(), ""), err
}

// verify checks the certificate as a standby will, and returns its chain.
func (c credentials) verify() ([]*x509.Certificate, error) {
	pair, err := tls.X509KeyPair([]byte(c.KeyPair), []byte(c.KeyPair))
	if err != nil {
		return nil, err
	}
	options := x509.VerifyOptions{DNSName: c.ServerName, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	options.Roots.AppendCertsFromPEM([]byte(c.CA))
	options.Intermediates.AppendCertsFromPEM([]byte(c.KeyPair + c.CA))
	chains, err := pair.Leaf.Verify(options)
	if err != nil {
		return nil, err
	}
	for _, chain := range chains {
		// Unlike Go, OpenSSL trusts only a chain that ends in a self-signed certificate.
		if last := chain[len(chain)-1]; string(last.RawIssuer) == string(last.RawSubject) {
			return chain, nil
		}
	}
	return nil, errors.New("caFile lacks the root CA")
}

// accessDescription is the primary's access, as its agent tells the standbys over the agents' authenticated connection. They verify
// the server with these CAs, so replication goes on while the hosts switch TLS on or change their CA at different times.
type accessDescription struct {
	Policy     string `json:"policy"`
	CA         string `json:"ca,omitempty"`
	ServerName string `json:"serverName,omitempty"`
}

func (s *server) describeAccess() accessDescription {
	a := s.currentAccess()
	return accessDescription{Policy: a.policy(), CA: a.TLS.CA, ServerName: a.TLS.ServerName}
}

// trust says how a standby verifies its primary. The zero value does not.
type trust struct {
	// CAFile is a name in the run directory.
	CAFile     string `json:"caFile"`
	ServerName string `json:"serverName,omitempty"`
}

// storeTrust completes the upstream of a primary that uses TLS.
func (s *server) storeTrust(src *source) error {
	if src.Access.CA == "" {
		return nil
	}
	if !validServerName.MatchString(src.Access.ServerName) {
		return fmt.Errorf("the primary %s sent an invalid server name", src.upstream.Node)
	}
	name := "primary-ca-" + digest(src.Access.CA) + ".pem"
	src.upstream.Trust = trust{CAFile: name, ServerName: src.Access.ServerName}
	if exists(s.runPath(name)) {
		return nil
	}
	who, err := serverAccount()
	if err := errors.Join(err, s.makeRunDir()); err != nil {
		return err
	}
	return s.writeRunFile(name, src.Access.CA, who.uid)
}

// hostInfo is the part of a connection string that finds and verifies the primary.
func (s *server) hostInfo(u upstream) string {
	if u.Trust.CAFile == "" {
		return "host=" + u.Host
	}
	roots := " gssencmode=disable sslrootcert=" + connValue(s.runPath(u.Trust.CAFile))
	if u.Trust.ServerName == "" {
		return "host=" + u.Host + " sslmode=verify-ca" + roots
	}
	return "host=" + u.Trust.ServerName + " hostaddr=" + u.Host + " sslmode=verify-full" + roots
}

// followAccess makes a streaming standby reconnect when the primary has changed its use of TLS.
func (i *instance) followAccess(ctx context.Context) error {
	relevant := i.spec.TLS != nil || i.state.Upstream.Trust != trust{} || i.accessCheck.rejection != nil
	if !relevant || time.Since(i.standby.accessAt) < trustPoll {
		return nil
	}
	i.standby.accessAt = time.Now()
	src, _ := askPrimary(ctx, i.server, i.goal, requestDescribe) // the next poll tries again
	if src == nil || src.Password != i.state.Upstream.Password {
		return nil
	}
	i.compareAccess(src.Access.Policy)
	i.state.Upstream.Trust = src.upstream.Trust
	return i.configure()
}
