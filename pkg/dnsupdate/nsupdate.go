package dnsupdate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/quorate/quorate/internal/proc"
)

// toolTimeout limits one run of kinit or nsupdate.
const toolTimeout = 10 * time.Second

// errUnconfirmed means that the server has reported success without a valid signature. Samba's and Microsoft's servers both do that
// for updates that they have applied, so the caller reads the records again.
var errUnconfirmed = errors.New("the DNS server accepted the update but did not apply it: see its log")

// CheckKerberosTools returns an error if this host lacks a program that [Kerberos] needs.
func CheckKerberosTools() error {
	for _, tool := range []struct{ name, packages string }{
		{"kinit", "krb5-user (RHEL: krb5-workstation)"},
		{"nsupdate", "bind9-dnsutils (RHEL: bind-utils)"},
	} {
		if _, err := exec.LookPath(tool.name); err != nil {
			return fmt.Errorf("dns.kerberos needs %s, which this host lacks: install the package %s", tool.name, tool.packages)
		}
	}
	return nil
}

var failedUpdate = regexp.MustCompile(`update failed: ([A-Z]+)`)

// send signs and sends an update. The answer has only its response code.
func (k *Kerberos) send(ctx context.Context, server string, update *dns.Msg) (*dns.Msg, error) {
	if err := CheckKerberosTools(); err != nil {
		return nil, err
	}
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return nil, err
	}
	answer := new(dns.Msg)
	err = k.withTicket(ctx, host, func(env []string) error {
		script := fmt.Sprintf("server %s %s\n%s", host, port, nsupdateScript(update))
		err := runTool(ctx, proc.Command{Path: "nsupdate", Args: []string{"-g"}, Env: env, Stdin: []byte(script)})
		if err == nil {
			return nil
		}
		if code := failedUpdate.FindStringSubmatch(err.Error()); code != nil && dns.StringToRcode[code[1]] != dns.RcodeSuccess {
			answer.Rcode = dns.StringToRcode[code[1]]
			return nil
		}
		if strings.Contains(err.Error(), "TSIG error with server") {
			return fmt.Errorf("%w (%w)", errUnconfirmed, err)
		}
		return fmt.Errorf("updating the DNS server %s as %s: %w", server, k.Account, err)
	})
	return answer, err
}

// nsupdateScript translates an update, whose classes encode the operations (RFC 2136, 2.4 and 2.5). The presentation format of records
// escapes line ends, so no value can add a command.
func nsupdateScript(update *dns.Msg) string {
	lines := []string{"check-names off", "zone " + update.Question[0].Name}
	rrset := func(r dns.RR) string { return r.Header().Name + " IN " + dns.TypeToString[r.Header().Rrtype] }
	for _, r := range update.Answer {
		if r.Header().Class == dns.ClassNONE {
			lines = append(lines, "prereq nxrrset "+rrset(r))
		} else {
			lines = append(lines, "prereq yxrrset "+rrset(r)+" "+value(r))
		}
	}
	for _, r := range update.Ns {
		switch r.Header().Class {
		case dns.ClassANY:
			lines = append(lines, "update delete "+rrset(r))
		case dns.ClassNONE:
			lines = append(lines, "update delete "+rrset(r)+" "+value(r))
		default:
			lines = append(lines, "update add "+r.String())
		}
	}
	return strings.Join(lines, "\n") + "\nsend\n"
}

var passwordPrompt = regexp.MustCompile(`(?m)^Password for .*: $`)

// runTool runs a program. An error contains its output on one line.
func runTool(ctx context.Context, c proc.Command) error {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	var out proc.Buffer
	c.Stdout, c.Stderr, c.CleanEnv = &out, &out, true
	err := proc.Run(ctx, c)
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%s did not finish: %w", c.Path, context.Cause(ctx))
	}
	if summary := proc.Summary(passwordPrompt.ReplaceAllString(out.String(), "")); summary != "" {
		return errors.New(summary)
	}
	return fmt.Errorf("%s: %w", c.Path, err)
}
