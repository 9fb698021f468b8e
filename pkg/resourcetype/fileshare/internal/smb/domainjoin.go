package smb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const joinTimeout = 50 * time.Second

// prepareDomain joins the share's domain, unless the group's disk already holds the machine account. In that case it needs
// neither the Secret nor a domain controller.
func prepareDomain(ctx context.Context, srv *backend.Server, id *identity, share *backend.Share, inst *resourcetype.Instance) error {
	m := memberFor(srv, &share.Spec)
	if m == nil {
		return nil
	}
	if err := smbconf.CheckMemberName(srv.NetworkName); err != nil {
		return fmt.Errorf("spec.fileShare.smb.domain: %w", err)
	}
	switch _, err := os.Stat(m.secretsPath(srv)); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return fmt.Errorf("looking for the machine account: %w", err)
	case id.Workgroups[m.Realm] != m.Workgroup:
		return fmt.Errorf("spec.fileShare.smb.domain.workgroup: the short name of %s is %s: correct the field", m.Realm, id.Workgroups[m.Realm])
	default:
		return nil
	}
	if err := m.join(ctx, srv, id, share, inst); err != nil {
		return fmt.Errorf("joining the domain %s as %s: %w", m.Realm, m.Name, err)
	}
	srv.Log.Info("Joined an Active Directory domain", "realm", m.Realm, "name", m.Name)
	return nil
}

// join creates the machine account in a directory on this host, and then moves its secrets to the group's disk in one step. A join
// that is interrupted leaves no secrets there, so the next start repeats it.
func (m *member) join(ctx context.Context, srv *backend.Server, id *identity, share *backend.Share, inst *resourcetype.Instance) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	credentials, err := joinCredentials(ctx, srv, share)
	if err != nil {
		return err
	}
	dir := filepath.Join(srv.RunDir, "join")
	defer func() { _ = os.RemoveAll(dir) }()
	if err := m.writeClientDir(dir); err != nil {
		return err
	}
	// Without the server's own SID in the database, Samba would import MACHINE.SID, and overwrite the domain's SID with it.
	if _, err := m.net(ctx, dir, nil, "setlocalsid", id.SID); err != nil {
		return err
	}
	if !smbconf.Options(&share.Spec).Domain.TakeOverAccount {
		if err := m.claimAccount(ctx, srv, dir, credentials); err != nil {
			return err
		}
	}
	args := []string{"ads", "join", "--no-dns-updates", "dnshostname=" + m.hostName()}
	if unit := smbconf.Options(&share.Spec).Domain.OrganizationalUnit; unit != "" {
		args = append(args, "createcomputer="+unit)
	}
	if err := inst.MayStart(); err != nil {
		return err
	}
	if _, err := m.net(ctx, dir, credentials, args...); err != nil {
		return fmt.Errorf("%w%s", err, joinAdvice(err.Error()))
	}
	secrets, err := os.ReadFile(filepath.Join(dir, secretsFile))
	if err != nil {
		return fmt.Errorf("reading the new machine account: %w", err)
	}
	if err := id.update(srv, func(next *identity) error { next.Workgroups = with(next.Workgroups, m.Realm, m.Workgroup); return nil }); err != nil {
		return err
	}
	if err := durable.Replace(m.secretsPath(srv), secrets, 0o600); err != nil {
		return fmt.Errorf("saving the machine account: %w", err)
	}
	return os.RemoveAll(m.claimPath(srv))
}

// claimPath is an empty file on the group's disk. It says that the account, if it exists, is from an unfinished join of this server.
func (m *member) claimPath(srv *backend.Server) string {
	return filepath.Join(srv.StateDir, "joining-"+m.key())
}

// joinedHost matches the attribute that a join sets. An account that an administrator has created in advance lacks it.
var joinedHost = regexp.MustCompile(`(?mi)^dNSHostName: (.+)$`)

// claimAccount refuses an account with which a machine has joined, because the join would reset that machine's password.
func (m *member) claimAccount(ctx context.Context, srv *backend.Server, dir string, credentials []string) error {
	if _, err := os.Lstat(m.claimPath(srv)); err == nil {
		return nil
	}
	entry, err := m.net(ctx, dir, credentials, "ads", "search", "(sAMAccountName="+m.Name+"$)", "dNSHostName")
	if err != nil {
		return fmt.Errorf("looking for an existing account: %w%s", err, joinAdvice(err.Error()))
	}
	if host := joinedHost.FindStringSubmatch(entry); host != nil {
		return fmt.Errorf("the computer account %s$ belongs to the machine %q: choose another network name, or set smb.domain.takeOverAccount "+
			"if this server replaces that machine", m.Name, host[1])
	}
	return durable.Replace(m.claimPath(srv), nil, 0o600)
}

// joinCredentials returns the environment that gives net its user and password. It reads the Secret only now, so that no host
// stores it.
func joinCredentials(ctx context.Context, srv *backend.Server, share *backend.Share) ([]string, error) {
	ref := smbconf.Options(&share.Spec).Domain.JoinSecretRef
	if ref == nil {
		return nil, errors.New("the group's disk has no machine account: set smb.domain.joinSecretRef")
	}
	if srv.Secret == nil {
		return nil, errors.New("a separate monitor cannot read the Secret: turn separateMonitor off until the server has joined")
	}
	data, err := srv.Secret(ctx, share.Resource.Namespace, ref.Name)
	if err != nil {
		return nil, err
	}
	user, password := strings.TrimSpace(string(data["username"])), strings.TrimRight(string(data["password"]), "\r\n")
	if user == "" || password == "" || strings.ContainsAny(user, "%\x00") || strings.Contains(password, "\x00") {
		return nil, fmt.Errorf("the Secret %s/%s needs the keys username (without %%) and password", share.Resource.Namespace, ref.Name)
	}
	return []string{"USER=" + user, "PASSWD=" + password}, nil
}

// joinAdvice says what to do about a message of net.
func joinAdvice(message string) string {
	for _, known := range []struct{ text, advice string }{
		{"logon is invalid", "check username and password in the Secret of joinSecretRef"},
		{"preauthentication failed", "check username and password in the Secret of joinSecretRef"},
		{"invalid credentials", "check username and password in the Secret of joinSecretRef"},
		{"no logon servers", "check smb.domain.realm, and that this host's DNS servers know the domain"},
		{"clock skew", "synchronise this host's clock with the domain controller's"},
		{"time difference", "synchronise this host's clock with the domain controller's"},
		{"failed to find dc", "check smb.domain.realm, and that this host's DNS servers know the domain"},
		{"did not finish", "check that this host reaches its DNS servers and the domain controllers"},
		{"invalid configuration", "correct smb.domain"},
		{"precreate account", "check smb.domain.organizationalUnit, and that the user may create computers there"},
		{"administrator privileges", "give the user the right to join computers to the domain"},
	} {
		if strings.Contains(strings.ToLower(message), known.text) {
			return "; " + known.advice
		}
	}
	return ""
}
