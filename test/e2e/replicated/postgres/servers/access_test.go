package servers

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// editSpec changes the spec on all nodes.
func (n *node) editSpec(change func(*v1alpha1.PostgreSQL)) {
	for _, p := range n.cluster.nodes {
		p.set(func() { change(&p.spec) })
	}
}

func (n *node) awaitReport(reason, text string) resourcetype.InstanceState {
	n.t.Helper()
	return n.await(reason+": "+text, func(s resourcetype.InstanceState) bool {
		return s.Reason == reason && strings.Contains(s.Message, text)
	})
}

// handOver moves the primary role to next.
func (n *node) handOver(next, other *node) {
	n.t.Helper()
	n.demote()
	n.follow(next)
	other.follow(next)
	next.promote(n, other)
	next.awaitReplicas(resourcetype.ReplicaInSync, n, other)
}

// client prepares a libpq program that connects to the node with these further options.
func (n *node) client(options, program string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(n.t.Context(), patience)
	n.t.Cleanup(cancel)
	info := fmt.Sprintf("host=127.0.0.1 port=%d dbname=app user=postgres %s", n.spec.Port, options)
	cmd := exec.CommandContext(ctx, filepath.Join(pgconf.BinDir(&n.spec), program), append(args, "-w", "-d", info)...)
	cmd.Env = []string{"PGPASSWORD=" + password}
	return cmd
}

// awaitPsql waits until the output or the error of a statement contains want.
func (n *node) awaitPsql(options, sql, want string) {
	n.t.Helper()
	n.await(options+": "+want, func(resourcetype.InstanceState) bool {
		time.Sleep(100 * time.Millisecond)
		out, _ := n.client(options, "psql", "-XAtc", sql).CombinedOutput()
		return strings.Contains(string(out), want)
	})
}

const (
	greeting = "SELECT 'wel' || 'come'"
	welcome  = "welcome"
	rejected = "pg_hba.conf rejects"
)

func TestAccessRules(t *testing.T) {
	a, b, c := newReplicated(t)
	a.exec("CREATE ROLE backup LOGIN REPLICATION PASSWORD 'b'", "SET password_encryption = md5", "CREATE ROLE old LOGIN PASSWORD 'o'")
	unused := freePort(t)
	a.editSpec(func(s *v1alpha1.PostgreSQL) {
		s.AccessRules = []string{
			"host replication all 127.0.0.1/32 scram-sha-256", "host app old 127.0.0.1/32 md5 # adopted", "host all app all reject",
			fmt.Sprintf(`host all staff all ldap ldapserver=127.0.0.1 ldapport=%d ldapprefix="cn=" ldapsuffix=", dc=example"`, unused),
		}
	})
	a.awaitPsql("user=old password=o", greeting, welcome)
	a.awaitPsql("user=staff", greeting, "LDAP authentication failed")
	b.awaitPsql("user=quorate_replication replication=true", "IDENTIFY_SYSTEM", rejected)
	must(t, a.client("user=backup password=b", "pg_basebackup", "-D", t.TempDir(), "-Ft", "--no-sync", "--checkpoint=fast").Run())
	receiver := a.client("user=backup password=b", "pg_receivewal", "-D", t.TempDir(), "--no-loop")
	must(t, receiver.Start())
	a.awaitValue("SELECT state FROM pg_stat_replication WHERE usename = 'backup'", "streaming")
	a.client("user=backup password=b application_name=node-b", "pg_receivewal", "-D", t.TempDir(), "--no-loop", "--synchronous").Run()
	a.awaitReport("SpecNotApplied", "reserved for a standby")

	for _, wrong := range [][2]string{
		{"host all all all scram", "not an authentication method"},
		{"hostssl all all all trust", "SSL is disabled"},
		{"host all all all md5 colour=red", "colour"},
		{"host all all all ldap", `accessRules[1]: authentication method "ldap" requires`},
	} {
		a.editSpec(func(s *v1alpha1.PostgreSQL) { s.AccessRules = []string{"host all app all trust", wrong[0]} })
		a.awaitReport("SpecNotApplied", wrong[1])
	}
	b.crash()
	a.require(c)
	b.boot()
	a.admit(b, c)
	b.awaitReport("SpecNotApplied", "accessRules[1]")
	a.handOver(b, c)
	receiver.Wait()
	b.insert("one")
	for _, n := range []*node{a, b, c} {
		n.awaitPsql("user=old password=o", greeting, welcome)
		n.awaitPsql("user=app", greeting, rejected)
	}
}

type issued struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// issue returns a certificate that began a day ago. The zero value issues a root CA.
func (ca issued) issue(t *testing.T, name string, left time.Duration) issued {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: time.Now().Add(-24 * time.Hour), NotAfter: time.Now().Add(left),
		IsCA: ca.cert == nil, BasicConstraintsValid: true,
	}
	if ca.cert == nil {
		ca = issued{cert, key}
	}
	raw, err := x509.CreateCertificate(rand.Reader, cert, ca.cert, key.Public(), ca.key)
	must(t, err)
	cert, err = x509.ParseCertificate(raw)
	must(t, err)
	return issued{cert, key}
}

// write creates path.crt and path.key.
func (ca issued) write(t *testing.T, path string, mode os.FileMode) {
	t.Helper()
	key, err := x509.MarshalPKCS8PrivateKey(ca.key)
	must(t, err)
	must(t, os.WriteFile(path+".crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.cert.Raw}), 0o644))
	must(t, os.WriteFile(path+".key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), mode))
	must(t, os.Chmod(path+".key", mode))
}

func TestRequiredTLS(t *testing.T) {
	const name, year = "db.example", 365 * 24 * time.Hour
	a, b, c := newReplicated(t)
	ca := issued{}.issue(t, "ca", year)
	install := func(n *node, cert issued, mode os.FileMode) {
		n.exclusively(func() {
			ca.write(t, n.dir+"/ca", 0o600)
			cert.write(t, n.dir+"/server", mode)
			n.set(func() {
				n.spec.TLS = &v1alpha1.PostgreSQLTLS{CertificateFile: n.dir + "/server.crt", KeyFile: n.dir + "/server.key", CAFile: n.dir + "/ca.crt", ServerName: name}
				n.spec.AccessRules = []string{"hostssl app app all cert"}
			})
		})
	}
	const encrypted = "SELECT count(*) || ' standbys' FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE ssl"
	good := ca.issue(t, name, year)
	install(a, good, 0o644)
	install(b, good, 0o644)
	install(c, good, 0o600)
	a.awaitPsql("sslmode=disable", greeting, rejected)
	a.awaitPsql("", encrypted, "2 standbys")
	b.awaitPsql("", "SELECT conninfo FROM pg_stat_wal_receiver", "sslmode=verify-full")
	if state := c.awaitReport("SpecNotApplied", "cannot be promoted"); state.Ready || !strings.Contains(state.Message, "Permission denied") {
		t.Errorf("a standby that would accept clients without TLS: %+v", state)
	}
	c.awaitPsql("", greeting, "no pg_hba.conf entry")
	install(c, good, 0o644)
	c.await("ready", func(s resourcetype.InstanceState) bool { return s.Ready && s.Reason == "" })
	ca.issue(t, "app", year).write(t, a.dir+"/app", 0o600)
	a.awaitPsql(fmt.Sprintf("user=app sslcert=%[1]s/app.crt sslkey=%[1]s/app.key", a.dir), greeting, welcome)
	a.awaitPsql("user=app", greeting, "requires a valid client certificate")

	b.setParameter("ssl_ciphers", "none")
	b.awaitReport("SpecNotApplied", "cipher")
	for message, cert := range map[string]issued{
		"expired": ca.issue(t, name, -time.Hour), "not db.example": ca.issue(t, "other", year),
		"unknown authority": issued{}.issue(t, name, year), "does not match": {good.cert, ca.key},
	} {
		install(b, cert, 0o644)
		b.awaitReport("SpecNotApplied", message)
	}
	b.crash()
	a.require(c)
	b.boot()
	a.admit(b, c)
	b.await("ready", func(s resourcetype.InstanceState) bool { return s.Ready })
	a.crash()
	b.promote(c)
	must(t, os.RemoveAll(a.spec.DataDirectory))
	a.boot()
	b.admit(a, c)
	b.awaitPsql("sslmode=disable", greeting, rejected)

	// One host changes its CA before the others.
	ca = issued{}.issue(t, "next", year)
	b.setParameter("ssl_ciphers", "")
	install(b, ca.issue(t, name, time.Hour), 0o644)
	b.awaitReason("CertificateExpiring")
	b.awaitPsql("sslmode=verify-ca sslrootcert="+b.dir+"/ca.crt", "SELECT count(pg_terminate_backend(pid)) || ' ended' FROM pg_stat_replication", " ended")
	b.awaitPsql("", "INSERT INTO t VALUES ('one')", "INSERT 0 1")
	b.editSpec(func(s *v1alpha1.PostgreSQL) { s.TLS, s.AccessRules = nil, nil })
	b.awaitValue(encrypted, "0 standbys")
	b.insert("two")
	a.awaitRows("one two")
}
