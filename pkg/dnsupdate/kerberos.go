package dnsupdate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/proc"
)

// A wrong password is tried again once after firstLogonPause, and then every logonPause. That is longer than the 30 minutes for which
// Active Directory counts failures by default, so one host's retries do not lock the account.
const (
	firstLogonPause = time.Minute
	logonPause      = 35 * time.Minute
)

// Account is an Active Directory account.
type Account struct {
	// Realm is in upper case.
	Realm          string
	user, password string
}

func (a Account) String() string { return a.user + "@" + a.Realm }

// GoString keeps the password out of %#v.
func (a Account) GoString() string { return a.String() }

// logonName matches NAME, DOMAIN\NAME and NAME@DOMAIN.
var logonName = regexp.MustCompile(`^(?:[-.\w]+\\)?([^\\/@\x00-\x1f]{1,256})(?:@[-.\w]+)?$`)

// ParseAccount reads the keys username and password of a Secret. No error contains their values.
func ParseAccount(data map[string][]byte, realm string) (Account, error) {
	name := logonName.FindStringSubmatch(strings.TrimSpace(string(data["username"])))
	if name == nil {
		return Account{}, errors.New(`data key "username" must be the logon name of a domain account`)
	}
	password := strings.TrimRight(string(data["password"]), "\r\n")
	if password == "" || strings.ContainsAny(password, "\x00\r\n") {
		return Account{}, errors.New(`data key "password" must be the account's password, on one line`)
	}
	return Account{Realm: strings.ToUpper(strings.TrimSuffix(realm, ".")), user: name[1], password: password}, nil
}

// Kerberos signs updates with GSS-TSIG (RFC 3645), through kinit and nsupdate. It neither uses nor changes the host's Kerberos
// configuration. All clients of an account should share one, because it limits the logons with a wrong password.
type Kerberos struct {
	Account Account
	// Dir holds a private directory with the tickets during each update.
	Dir string

	mu sync.Mutex
	// refusal is returned instead of a logon until retryAt.
	refusal error
	retryAt time.Time
}

const kerberosConfig = `[libdefaults]
default_realm = %[1]s
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
udp_preference_limit = 1
ticket_lifetime = 15m
[realms]
%[1]s = {
kdc = %[2]s
}
`

// withTicket logs on at a domain controller, and calls use with the environment in which programs find the ticket.
func (k *Kerberos) withTicket(ctx context.Context, controller string, use func(env []string) error) error {
	if err := os.MkdirAll(k.Dir, 0o700); err != nil {
		return fmt.Errorf("creating a directory for Kerberos tickets: %w", err)
	}
	dir, err := os.MkdirTemp(k.Dir, "tickets")
	if err != nil {
		return fmt.Errorf("creating a directory for Kerberos tickets: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	config := filepath.Join(dir, "krb5.conf")
	content := fmt.Appendf(nil, kerberosConfig, k.Account.Realm, net.JoinHostPort(controller, "88"))
	if err := os.WriteFile(config, content, 0o600); err != nil {
		return fmt.Errorf("writing the Kerberos configuration: %w", err)
	}
	env := []string{"KRB5_CONFIG=" + config, "KRB5CCNAME=FILE:" + filepath.Join(dir, "cache")}
	err = k.limitLogons(time.Now(), func() error {
		return runTool(ctx, proc.Command{Path: "kinit", Args: []string{"--", k.Account.String()}, Env: env, Stdin: []byte(k.Account.password + "\n")})
	})
	if err != nil {
		return fmt.Errorf("logging on as %s at %s: %w%s", k.Account, controller, err, logonAdvice(err.Error()))
	}
	return use(env)
}

var wrongPassword = regexp.MustCompile(`Password incorrect|Preauthentication failed`)

// limitLogons calls logOn, unless the domain has refused the password recently.
func (k *Kerberos) limitLogons(now time.Time, logOn func() error) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if now.Before(k.retryAt) {
		return k.refusal
	}
	err := logOn()
	switch {
	case err == nil:
		k.refusal = nil
	case !wrongPassword.MatchString(err.Error()):
	case k.refusal == nil:
		k.refusal, k.retryAt = err, now.Add(firstLogonPause)
	default:
		k.retryAt = now.Add(logonPause)
	}
	return err
}

// logonAdvice says what to do about a message of kinit.
func logonAdvice(message string) string {
	switch {
	case wrongPassword.MatchString(message):
		return "; correct the password in the Secret of dns.kerberos"
	case strings.Contains(message, "not found in Kerberos database"), strings.Contains(message, "Realm not local"):
		return "; check the username in the Secret, and dns.kerberos.realm"
	case strings.Contains(message, "revoked"), strings.Contains(message, "expired"):
		return "; enable or unlock the account, or renew its password"
	case strings.Contains(message, "Clock skew"):
		return "; synchronise this host's clock with the domain controller's"
	case strings.Contains(message, "Cannot contact"), strings.Contains(message, "did not finish"):
		return "; dns.server must be a domain controller that this host reaches on TCP port 88"
	}
	return ""
}
