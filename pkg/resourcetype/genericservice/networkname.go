package genericservice

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed" // the scripts
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/systemd"
)

// systemd 252 cannot start a unit in a given UTS namespace. With ProtectHostname=yes, however, it starts each command in a new one,
// which a privileged process outside the unit can enter and name. useNetworkName builds on that:
//
//  1. The drop-in sets ProtectHostname=yes and puts run-named in front of each command of the unit.
//  2. run-named writes to a FIFO, waits until its host name has changed, and replaces itself with the command.
//  3. A helper unit runs set-name, which reads the FIFO and names the namespaces of the unit's main and control processes.
//
// systemd still applies the unit's user and sandbox, and the unit gains no privilege. It starts and stops the helper with the unit,
// so the unit can reload, restart and stop while the agent is down.
var (
	//go:embed run-named.bash
	runNamed string
	//go:embed set-name.bash
	setName string
)

const (
	bash      = "/bin/bash"
	hostsFile = "/etc/hosts"
	// defaultSearchPath is where systemd looks for a program that is named without a directory.
	defaultSearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
)

// helperTemplate has no default dependencies, so that the helper outlives the unit during a host shutdown.
const helperTemplate = `# Written by Quorate while its cluster runs the unit.
[Unit]
Description=Quorate network name of %s
DefaultDependencies=no
StopWhenUnneeded=yes
StartLimitIntervalSec=0
CollectMode=inactive-or-failed
[Service]
ExecStart=:` + bash + ` -p %s %s
SyslogIdentifier=quorate-name
Restart=always
`

// commandPrefixes maps systemd's flags of a command line to their syntax in a unit file.
var commandPrefixes = map[string]string{"ignore-failure": "-", "no-env-expand": ":", "privileged": "+", "no-setuid": "!", "ambient": "!!"}

// helperUnit is named after a hash, because a unit's name can be too long to extend and can contain the separator of bind mounts.
func (s *subject) helperUnit() string {
	sum := sha256.Sum256([]byte(s.unit))
	return fmt.Sprintf("quorate-name-%x.service", sum[:8])
}

// helperFile is a path in the helper's drop-in directory, where systemd ignores everything but *.conf.
func (s *subject) helperFile(name string) string {
	return filepath.Join(s.dropIns, s.helperUnit()+".d", name)
}

// prepareNetworkName writes the helper unit and its files, and returns the settings that the drop-in needs to use them.
func (s *subject) prepareNetworkName(ctx context.Context) (string, error) {
	if !s.spec.GenericService.UseNetworkName {
		return "", nil
	}
	if s.inst.NetworkName == "" {
		return "", errors.New("the resource does not depend on a NetworkName: add one to spec.dependsOn")
	}
	u, err := s.unitWithoutDropIn(ctx)
	if err != nil {
		return "", err
	}
	settings, err := s.networkNameSettings(u)
	if err != nil {
		return "", err
	}
	if err := s.writeHelper(u); err != nil {
		return "", err
	}
	return settings, s.stopOldHelper(ctx)
}

// stopOldHelper ends a helper that has outlived the unit's last run. It reads the deleted FIFO, so the unit would wait for its
// name until the start times out.
func (s *subject) stopOldHelper(ctx context.Context) error {
	state, err := s.units.State(ctx, s.helperUnit())
	if err != nil || !state.Runs() {
		return err
	}
	_, err = s.units.Stop(ctx, s.helperUnit())
	return err
}

// unitWithoutDropIn returns the unit as its own files define it now. After a forced stop, systemd may still have the old drop-in loaded.
func (s *subject) unitWithoutDropIn(ctx context.Context) (*systemd.Unit, error) {
	if err := s.remove(); err != nil {
		return nil, err
	}
	u, err := s.units.Unit(ctx, s.unit)
	if err != nil || !u.Stale && !slices.Contains(u.DropIns, s.record.DropIn) {
		return u, err
	}
	if err := s.units.Reload(ctx); err != nil {
		return nil, err
	}
	return s.units.Unit(ctx, s.unit)
}

// networkNameSettings returns the end of the drop-in, which continues its [Service] section.
func (s *subject) networkNameSettings(u *systemd.Unit) (string, error) {
	if len(u.Commands) == 0 {
		return "", fmt.Errorf("systemd does not report the commands of %s: this needs systemd 244 or later", s.unit)
	}
	script := s.helperFile("run-named")
	lines := map[string][]string{}
	if slices.Contains([]string{"simple", "exec", "idle"}, u.Type) {
		// systemd would report such a unit as started while run-named is still waiting.
		lines["ExecStartPost"] = []string{bash + " -p " + word(script) + " await-main"}
	}
	var b strings.Builder
	for _, c := range u.Commands {
		line, err := wrap(script, c)
		if err != nil {
			return "", fmt.Errorf("%s of %s: %w", c.Setting, s.unit, err)
		}
		if c.Setting == "ExecStart" && len(lines[c.Setting]) == 0 && u.SyslogIdentifier == "" { // the default would be "bash"
			b.WriteString("SyslogIdentifier=" + escapeSpecifiers(filepath.Base(c.Path)) + "\n")
		}
		lines[c.Setting] = append(lines[c.Setting], line)
	}
	for _, setting := range slices.Sorted(maps.Keys(lines)) {
		for _, line := range slices.Concat([]string{""}, lines[setting]) { // the empty value clears the unit's own lines
			b.WriteString(setting + "=" + line + "\n")
		}
	}
	fmt.Fprintf(&b, "ProtectHostname=yes\nBindReadOnlyPaths=%s %s:%s\n", s.helperFile(""), s.helperFile("hosts"), hostsFile)
	fmt.Fprintf(&b, "[Unit]\nWants=%[1]s\nAfter=%[1]s\n", s.helperUnit())
	return b.String(), nil
}

// wrap returns the command line that runs c through the script.
func wrap(script string, c systemd.Command) (string, error) {
	var prefix strings.Builder
	for _, flag := range c.Flags {
		syntax, known := commandPrefixes[flag]
		if !known {
			return "", fmt.Errorf("the flag %s is not supported: remove its prefix from the command", flag)
		}
		prefix.WriteString(syntax)
	}
	phase, program := "start", c.Path
	if strings.HasPrefix(c.Setting, "ExecStop") {
		phase = "stop"
	}
	if !slices.Contains(c.Flags, "no-env-expand") { // systemd expands variables in arguments, but not in the program
		program = strings.ReplaceAll(program, "$", "$$")
	}
	words := []string{prefix.String() + bash, "-p", word(script), phase, word(program)}
	for _, arg := range c.Args {
		words = append(words, word(arg))
	}
	return strings.Join(words, " "), nil
}

// word quotes any argument for a command line in a unit file. systemd still expands variables in it.
func word(arg string) string {
	var b strings.Builder
	for _, c := range []byte(escapeSpecifiers(arg)) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			fmt.Fprintf(&b, `\x%02x`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return `"` + b.String() + `"`
}

func escapeSpecifiers(text string) string { return strings.ReplaceAll(text, "%", "%%") }

// hosts returns the unit's /etc/hosts: the network name, followed by the host's own entries.
func (s *subject) hosts() (string, error) {
	own, err := os.ReadFile(hostsFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	var b strings.Builder
	for _, address := range s.inst.Addresses {
		fmt.Fprintf(&b, "%s %s\n", address, s.inst.NetworkName)
	}
	return b.String() + string(own), nil
}

// writeHelper sets all modes explicitly, because the unit's user needs the files whatever the agent's umask is.
func (s *subject) writeHelper(u *systemd.Unit) error {
	hosts, err := s.hosts()
	if err != nil {
		return err
	}
	dir, fifo := s.helperFile(""), s.helperFile("requests")
	if err := errors.Join(os.Mkdir(dir, 0o755), os.Chmod(dir, 0o755), unix.Mkfifo(fifo, 0o600), os.Chmod(fifo, 0o666)); err != nil {
		return fmt.Errorf("creating %s: %w", fifo, err)
	}
	helper := fmt.Sprintf(helperTemplate, escapeSpecifiers(s.unit), word(s.helperFile("set-name")), word(s.unit))
	for path, content := range map[string]string{
		s.helperFile("run-named"): runNamed,
		s.helperFile("set-name"):  setName,
		s.helperFile("hostname"):  s.inst.NetworkName,
		s.helperFile("hosts"):     hosts,
		s.helperFile("path"):      cmp.Or(strings.Join(u.SearchPath, ":"), defaultSearchPath),

		filepath.Join(s.dropIns, s.helperUnit()): helper,
	} {
		if err := durable.ReplaceVolatile(path, []byte(content), 0o644); err != nil {
			return fmt.Errorf("writing %s: %w", path, err)
		}
	}
	return nil
}

// removeHelper deletes the helper's files, if there are any. systemd stops the helper as soon as the unit has stopped.
func (s *subject) removeHelper() error {
	return errors.Join(os.RemoveAll(filepath.Join(s.dropIns, s.helperUnit())), os.RemoveAll(s.helperFile("")))
}

// usesNetworkName reports whether every command of the unit will get the network name. A later drop-in can prevent that.
func (s *subject) usesNetworkName(u *systemd.Unit) bool {
	script := s.helperFile("run-named")
	return u.ProtectHostname && !slices.ContainsFunc(u.Commands, func(c systemd.Command) bool { return !slices.Contains(c.Args, script) })
}
