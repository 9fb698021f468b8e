// Package standin answers the Pacemaker commands that promotable OCF agents call, from a crm.Store. The commands are links to the
// Quorate agent's binary. Options, output and exit codes are those of crm.PacemakerVersion; anything else fails with a message.
package standin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/internal/proc"
)

const (
	storeVariable = "QUORATE_CRM_STORE"
	lockTimeout   = 20 * time.Second
)

// Pacemaker's exit codes.
const (
	exitError         = 1
	exitUnimplemented = 3
	exitUsage         = 64
	exitNotFound      = 105
)

// A command declares its options, and returns the function that runs after they are parsed.
type command func(*call, *pflag.FlagSet) func() error

// commands has all of Pacemaker's commands that reach a cluster. Those that are nil fail, and hide the real ones.
var commands = map[string]command{
	"crm_attribute": crmAttribute, "crm_master": crmMaster, "attrd_updater": attrdUpdater, "crm_failcount": crmFailcount,
	"crm_node": crmNode, "crm_resource": crmResource, "crm_mon": crmMon, "cibadmin": cibadmin, "pacemakerd": pacemakerd,
	"cibsecret": nil, "crm": nil, "crm_report": nil, "crm_rule": nil, "crm_shadow": nil, "crm_simulate": nil, "crm_standby": nil,
	"crm_ticket": nil, "crm_verify": nil, "crmadmin": nil, "pcs": nil, "stonith_admin": nil,
}

// failure is an error with an exit code.
type failure struct {
	code int
	error
}

func usage(format string, args ...any) error { return failure{exitUsage, fmt.Errorf(format, args...)} }

func notFound(format string, args ...any) error {
	return failure{exitNotFound, fmt.Errorf(format, args...)}
}

// call is one run of a command.
type call struct {
	store crm.Store
	clone *crm.Clone
	state *crm.State
	out   strings.Builder
}

// Main runs the command and exits, if this process was started as a stand-in. Otherwise it returns.
func Main() {
	name := filepath.Base(os.Args[0])
	if _, is := commands[name]; is {
		os.Exit(Run(crm.Store(os.Getenv(storeVariable)), name, os.Args[1:], os.Stdout, os.Stderr))
	}
}

// Run runs a command and returns its exit code.
func Run(store crm.Store, name string, args []string, stdout, stderr io.Writer) int {
	c := &call{store: store}
	err := c.run(name, args)
	if err == nil {
		_, err = io.WriteString(stdout, c.out.String())
	}
	if err == nil {
		return 0
	}
	code := exitError
	if f, is := errors.AsType[failure](err); is {
		code = f.code
	}
	if code == exitNotFound {
		_, _ = fmt.Fprintf(stderr, "%s: %v\n", name, err)
	} else { // the prefix puts the message into the resource's status if the action fails
		_, _ = fmt.Fprintf(stderr, "ERROR: Quorate's stand-in for %s: %v\n", name, err)
	}
	return code
}

func (c *call) run(name string, args []string) (err error) {
	declare := commands[name]
	if declare == nil {
		return failure{exitUnimplemented, errors.New("this command is not supported")}
	}
	flags := pflag.NewFlagSet(name, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	version := flags.BoolP("version", "$", false, "")
	flags.CountP("verbose", "V", "")
	run := declare(c, flags)
	if err := flags.Parse(args); err != nil {
		return usage("unsupported or incomplete option in %q: %v", args, err)
	}
	if *version {
		c.printf("Pacemaker %s\nImitated by Quorate\n", crm.PacemakerVersion)
		return nil
	}
	if flags.NArg() > 1 || flags.NArg() == 1 && !flags.Changed("promotion") {
		return usage("unsupported arguments %q", flags.Args())
	}
	if c.store == "" {
		return errors.New("it works only in the environment of a promotable OCF agent's action")
	}
	if c.clone, err = c.store.Clone(); err != nil {
		return err
	}
	if c.state, err = c.store.State(c.clone); err != nil {
		return err
	}
	return run()
}

func (c *call) printf(format string, args ...any) { _, _ = fmt.Fprintf(&c.out, format, args...) }

// Install links the commands to this process's binary, and returns the variables that make an agent use them. path is the agent's
// usual PATH. The links work while this process lives, even if its file was replaced, and also where /run is mounted noexec.
func Install(store crm.Store, path string) ([]string, error) {
	dir := filepath.Join(string(store), "bin")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	binary := filepath.Join(string(store), "binary")
	err := link(fmt.Sprintf("/proc/%d/exe", os.Getpid()), binary)
	for name := range commands {
		err = errors.Join(err, link(binary, filepath.Join(dir, name)))
	}
	if err != nil {
		return nil, fmt.Errorf("installing the stand-ins for Pacemaker's commands: %w", err)
	}
	return []string{
		"PATH=" + dir + ":" + path, "HA_SBIN_DIR=" + dir, storeVariable + "=" + string(store),
		// Pacemaker's own commands read this file instead of connecting to a cluster. It does not exist.
		"CIB_file=" + filepath.Join(string(store), "no-pacemaker"),
		// crm_mon_no_validation in ocf-shellfuncs passes Bash syntax to $SHELL.
		"SHELL=/bin/bash",
	}, nil
}

// Hold makes the stand-ins work for a job while no agent runs: the job's process holds this process's binary, and the links lead
// there. The caller calls Install before, and both release and Install when the job has ended.
func Hold(store crm.Store, cmd *proc.Command) (release func()) {
	binary, err := os.Open("/proc/self/exe")
	if err != nil {
		return func() {}
	}
	fd := 3 + len(cmd.ExtraFiles) + len(cmd.Held)
	cmd.Held = append(cmd.Held, binary)
	cmd.OnStart = func(pid int) {
		held := fmt.Sprintf("/proc/%d/fd/%d", pid, fd)
		own, _ := binary.Stat()
		if found, err := os.Stat(held); err == nil && os.SameFile(own, found) { // a job that could not be recorded holds nothing
			_ = link(held, filepath.Join(string(store), "binary"))
		}
	}
	return func() { _ = binary.Close() }
}

// link replaces a symbolic link atomically, because a missing one would let the PATH search reach a real command.
func link(target, path string) error {
	if old, _ := os.Readlink(path); old == target {
		return nil
	}
	next := fmt.Sprintf("%s.%d", path, time.Now().UnixNano())
	if err := os.Symlink(target, next); err != nil {
		return err
	}
	return os.Rename(next, path)
}

// Bypass returns a Pacemaker command that a script names by its absolute path outside a comment, or "".
func Bypass(script []byte) string {
	names := strings.Join(slices.Sorted(maps.Keys(commands)), "|")
	if m := regexp.MustCompile(`(?m)^(?:[^#\n]*[\s"'=(\x60-])?(/(?:usr/(?:local/)?)?s?bin/(?:` + names + `))\b`).FindSubmatch(script); m != nil {
		return string(m[1])
	}
	return ""
}

// write stores an attribute. A permanent one is on disk when it returns.
func (c *call) write(a crm.Attribute) error {
	ctx, cancel := context.WithTimeout(context.Background(), lockTimeout)
	defer cancel()
	a.Writer = c.clone.Self
	_, err := c.store.Update(ctx, c.clone, func(s *crm.State) error { return s.Write(a, time.Now()) })
	if err != nil || a.Scope == crm.Transient {
		return err
	}
	return c.store.Persist(ctx, c.clone)
}

// get returns an attribute. As in Pacemaker, a node that has left the cluster has no transient attributes.
func (c *call) get(k crm.Key) (crm.Attribute, bool) {
	if k.Scope == crm.Transient && !c.clone.Online(k.Node) {
		return crm.Attribute{}, false
	}
	return c.state.Get(k)
}

// node resolves the value of a --node option.
func (c *call) node(name string) (string, error) {
	if name == "" || name == "localhost" || name == "auto" || name == c.clone.Self {
		return c.clone.Self, nil
	}
	if _, known := c.clone.Node(name); !known {
		return "", notFound("node %q is not a possible owner of %s", name, c.clone.Resource)
	}
	return name, nil
}

// resource checks the value of a --resource option, which may have an instance number.
func (c *call) resource(name string) error {
	if base, _, _ := strings.Cut(name, ":"); base != c.clone.Resource {
		return notFound("resource %q not found: the agent sees only its own resource, %s", name, c.clone.Resource)
	}
	return nil
}
