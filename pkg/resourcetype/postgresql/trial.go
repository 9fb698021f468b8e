package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/typespec/pgconf"
)

const (
	trialDir      = "trial"
	trialTimeout  = 5 * time.Second
	trialSettings = "listen_addresses = ''\nshared_buffers = 1MB\nhuge_pages = off\nmax_connections = 5\nlog_line_prefix = ''\n"
	controlFile   = "global/pg_control"
)

var (
	ruleComplaint  = regexp.MustCompile(`LOG: +(.*)\n(?:(?:HINT|DETAIL):.*\n)*CONTEXT: +line (\d+) of configuration file`)
	fatalComplaint = regexp.MustCompile(`FATAL: +(.*)`)
)

// tryAccess has PostgreSQL itself load the rules and the credentials, which it does only in a postmaster. The trial server has no
// TCP port, and no data except a copy of the control file. It loads both, launches its startup process, and exits when that fails.
func (s *server) tryAccess(ctx context.Context, a access) error {
	if a.Rules == "" && !a.TLS.enabled() {
		return nil
	}
	dir := s.runPath(trialDir)
	defer func() { _ = os.RemoveAll(dir) }()
	if err := s.prepareTrial(dir, a); err != nil {
		return fmt.Errorf("preparing the check: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	output, err := s.runTool(ctx, "postgres", "-D", dir)
	for _, match := range ruleComplaint.FindAllStringSubmatch(output, -1) {
		if strings.Contains(match[1], "SSL is disabled") && isOn(parameter(s.spec.Parameters, "ssl")) {
			continue // the real server has TLS from its parameters
		}
		line, _ := strconv.Atoi(match[2])
		return fmt.Errorf("accessRules[%d]: %s", line-1, match[1])
	}
	if strings.Contains(output, "\nLOG:  startup process (PID") {
		return nil
	}
	if match := fatalComplaint.FindStringSubmatch(output); match != nil {
		return errors.New(match[1])
	}
	return errors.Join(errors.New("PostgreSQL did not complete the check"), err)
}

// prepareTrial fills dir while it belongs to root, and then gives it to the user postgres.
func (s *server) prepareTrial(dir string, a access) error {
	who, errAccount := serverAccount()
	control, errControl := s.readData(controlFile)
	if err := errors.Join(errAccount, errControl, os.RemoveAll(dir)); err != nil {
		return err
	}
	for _, name := range []string{"", "global", "pg_notify"} {
		if err := makeDir(filepath.Join(dir, name), 0o755, 0, 0); err != nil {
			return err
		}
	}
	for name, content := range map[string]string{
		"PG_VERSION": fmt.Sprintln(s.spec.Version),
		controlFile:  string(control),
		settingsFile: trialSettings + pgconf.Line("unix_socket_directories", dir) + a.TLS.settings(dir) +
			pgconf.Line("ident_file", s.runPath(identFile)),
		accessFile:  a.Rules + "local all all reject\n",
		keyPairFile: a.TLS.KeyPair,
		caFile:      a.TLS.CA,
	} {
		if err := s.writeRunFile(filepath.Join(trialDir, name), content, who.uid); err != nil {
			return err
		}
	}
	if err := os.Chmod(filepath.Join(dir, controlFile), 0o600); err != nil {
		return err
	}
	return makeDir(dir, 0o700, who.uid, who.gid)
}
