package smb

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	nssWinbind = "libnss_winbind.so.2"
	// secretsFile is the name under which Samba opens the database with the machine password.
	secretsFile = "secrets.tdb"
	// rangesFile is the database in which idmap_autorid records the id range of each domain.
	rangesFile   = "autorid.tdb"
	kerberosFile = "krb5.conf"
	// clientDir is the directory of commands that ask the domain without the machine account.
	clientDir = "client"
)

// member is a server's account in an Active Directory domain. All fields are in upper case.
type member struct {
	Name      string `json:"name"`
	Realm     string `json:"realm"`
	Workgroup string `json:"workgroup"`
	// IDs is zero for the default mapping.
	IDs v1alpha1.DomainIDMapping `json:"ids,omitzero"`
}

// memberFor returns the account that a share asks for, or nil.
func memberFor(srv *backend.Server, spec *v1alpha1.FileShare) *member {
	d := smbconf.Options(spec).Domain
	if d == nil {
		return nil
	}
	m := &member{Name: netbiosName(srv), Realm: strings.ToUpper(d.Realm), Workgroup: strings.ToUpper(d.Workgroup)}
	if d.IDMapping != nil {
		m.IDs = *d.IDMapping
	}
	return m
}

// wantedMember returns the account of the first share that has a domain, or nil.
func wantedMember(srv *backend.Server) *member {
	for i := range srv.Shares {
		if m := memberFor(srv, &srv.Shares[i].Spec); m != nil {
			return m
		}
	}
	return nil
}

func (m *member) key() string      { return m.Name + "@" + m.Realm }
func (m *member) hostName() string { return strings.ToLower(m.Name + "." + m.Realm) }

// secretsPath is on the group's disk. Each account has its own file, so a join never damages an earlier account.
func (m *member) secretsPath(srv *backend.Server) string {
	return filepath.Join(srv.StateDir, "secrets-"+m.key()+".tdb")
}

// restartFor returns backend.ErrRestart if the shares need another account than the running one. A server that no longer needs
// its domain stays a member until its next start.
func restartFor(srv *backend.Server, running *member) error {
	if m := wantedMember(srv); m != nil && (running == nil || *running != *m) {
		return fmt.Errorf("smbd must become the domain member %s: %w", m.key(), backend.ErrRestart)
	}
	return nil
}

// settings override those of a standalone server. dir is Samba's private directory.
func (m *member) settings(dir string) []setting {
	if m == nil {
		return nil
	}
	settings := []setting{
		{"server role", "member server"},
		{"security", "ads"},
		{"netbios name", m.Name},
		{"realm", m.Realm},
		{"workgroup", m.Workgroup},
		{"winbindd socket directory", filepath.Join(dir, "winbindd")},
		// Unlike a mapping for a named domain, this one works without a domain controller.
		{"idmap config * : backend", "autorid"},
		{"idmap config * : range", "1000000000-1999999999"},
		{"idmap config * : rangesize", "1000000"},
	}
	if m.IDs.Backend == "" {
		return settings
	}
	own := "idmap config " + m.Workgroup + " : "
	return append(settings,
		setting{own + "backend", strings.ToLower(string(m.IDs.Backend))},
		setting{own + "range", fmt.Sprintf("%d-%d", m.IDs.FirstID, m.IDs.LastID)})
}

// environment replaces the host's Kerberos configuration.
func (m *member) environment(dir string) []string {
	if m == nil {
		return nil
	}
	return []string{"KRB5_CONFIG=" + filepath.Join(dir, kerberosFile)}
}

func (m *member) writeKerberos(dir string) error {
	kerberos := "[libdefaults]\n\tdefault_realm = " + m.Realm + "\n\tdns_lookup_kdc = true\n\tdns_lookup_realm = false\n\trdns = false\n"
	return writeVolatile(filepath.Join(dir, kerberosFile), kerberos)
}

// writeClientDir creates an empty Samba installation for the command net, which shares no database with the server.
func (m *member) writeClientDir(dir string) error {
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return fmt.Errorf("creating a directory for Samba's tools: %w", err)
	}
	settings := append(m.settings(dir), setting{"disable netbios", "yes"})
	for _, key := range []string{"private dir", "state directory", "cache directory", "lock directory", "pid directory", "ncalrpc dir"} {
		settings = append(settings, setting{key, dir})
	}
	return errors.Join(m.writeKerberos(dir), writeVolatile(filepath.Join(dir, configFile), section("global", settings)))
}

// net runs the command net in a directory of writeClientDir.
func (m *member) net(ctx context.Context, dir string, env []string, args ...string) (string, error) {
	env = append(env, "KRB5_CONFIG="+filepath.Join(dir, kerberosFile))
	return runTool(ctx, env, "net", append([]string{"--configfile=" + filepath.Join(dir, configFile)}, args...)...)
}

// start points Samba at the account's databases and starts winbindd. It does not wait for a domain controller.
func (m *member) start(ctx context.Context, srv *backend.Server) error {
	if m == nil {
		return nil
	}
	if _, err := os.Stat(m.secretsPath(srv)); err != nil {
		return fmt.Errorf("the server has not joined the domain as %s: %w", m.key(), err)
	}
	for name, target := range map[string]string{secretsFile: filepath.Base(m.secretsPath(srv)), rangesFile: rangesFile} {
		link := filepath.Join(srv.RunDir, name)
		_ = os.Remove(link) // if that fails, so does Symlink
		if err := os.Symlink(filepath.Join(srv.HeldStateDir, target), link); err != nil {
			return fmt.Errorf("linking Samba's database to the group's disk: %w", err)
		}
	}
	if err := errors.Join(m.writeKerberos(srv.RunDir), m.writeClientDir(filepath.Join(srv.RunDir, clientDir))); err != nil {
		return err
	}
	argv := []string{findProgram("winbindd"), "--foreground", "--no-process-group", "--configfile=" + filepath.Join(srv.RunDir, controlFile)}
	if err := spawn(srv, argv, m.environment(srv.RunDir)); err != nil {
		return fmt.Errorf("starting winbindd: %w", err)
	}
	return await(ctx, func() error {
		conn, err := (&net.Dialer{}).DialContext(ctx, "unix", filepath.Join(srv.RunDir, "winbindd", "pipe"))
		if err != nil {
			return fmt.Errorf("connecting to winbindd: %w", err)
		}
		return conn.Close()
	})
}

// missingForDomain returns the software that this host lacks for a share's domain.
func missingForDomain(spec *v1alpha1.FileShare) []resourcetype.Problem {
	if spec == nil || smbconf.Options(spec).Domain == nil {
		return nil
	}
	var missing []resourcetype.Problem
	for _, part := range []struct{ name, path, debianPackage string }{
		{"winbindd", findProgram("winbindd"), "winbind"},
		{"wbinfo", findProgram("wbinfo"), "winbind"},
		{nssWinbind, findLibrary(nssWinbind), "libnss-winbind"},
	} {
		if part.path == "" {
			missing = append(missing, resourcetype.Problem{
				Reason: resourcetype.ReasonToolMissing, Object: part.name,
				Message: fmt.Sprintf("smb.domain needs %s, which this host lacks: install the package %s", part.name, part.debianPackage),
			})
		}
	}
	return missing
}

// runTool runs one of Samba's programs and returns its output. An error contains the output on one line. The program dies with the
// agent: a join that outlived it could reset the password of a later join.
func runTool(ctx context.Context, env []string, name string, args ...string) (string, error) {
	var out proc.Buffer
	err := proc.Run(ctx, proc.Command{
		Path: findProgram(name), Args: args, Env: slices.Concat(env, []string{"LC_ALL=C.UTF-8"}), CleanEnv: true, Stdout: &out, Stderr: &out,
	})
	switch summary := proc.Summary(out.String()); {
	case err == nil:
		return out.String(), nil
	case ctx.Err() != nil:
		return "", fmt.Errorf("%s did not finish: %w", name, context.Cause(ctx))
	case summary != "":
		return "", fmt.Errorf("%s: %s", name, summary)
	}
	return "", fmt.Errorf("%s: %w", name, err)
}
