package postgresql

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// Prefixes of a resource's control groups.
const (
	serverCgroup = "postgresql-"
	toolsCgroup  = "postgresql-tools-"
)

// keptLines is how much of a tool's output is kept.
const keptLines = 100

func cgroupOf(inst *resourcetype.Instance, prefix string) *cgroup.Cgroup {
	return cgroup.At(filepath.Join(inst.CgroupRoot, prefix+filepath.Base(inst.Resource.UID)))
}

// account is the user that the server and its tools run as.
type account struct {
	uid, gid int
	user     *user.User
}

func serverAccount() (account, error) {
	u, err := user.Lookup("postgres")
	if err != nil {
		return account{}, fmt.Errorf("%w: install PostgreSQL's server package, which creates the user", err)
	}
	uid, errUser := strconv.Atoi(u.Uid)
	gid, errGroup := strconv.Atoi(u.Gid)
	if errUser != nil || errGroup != nil || uid == 0 {
		return account{}, fmt.Errorf("the user postgres has the uid %s: it must be an unprivileged user", u.Uid)
	}
	return account{uid: uid, gid: gid, user: u}, nil
}

// spawn starts one of PostgreSQL's programs in a control group, as the user postgres. The messages of the program are in English.
func (s *server) spawn(cg *cgroup.Cgroup, output *os.File, name string, args ...string) (*os.Process, error) {
	who, err := serverAccount()
	if err != nil {
		return nil, err
	}
	credential := &syscall.Credential{Uid: uint32(who.uid), Gid: uint32(who.gid)}
	groups, _ := who.user.GroupIds() // such as ssl-cert; the server starts without them too
	for _, g := range groups {
		if id, err := strconv.ParseUint(g, 10, 32); err == nil {
			credential.Groups = append(credential.Groups, uint32(id))
		}
	}
	if err := cg.Create(); err != nil {
		return nil, err
	}
	dir, err := cg.Open()
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	path := name
	if !filepath.IsAbs(name) {
		path = s.programPath(name)
	}
	cmd := &exec.Cmd{
		Path: path, Args: append([]string{path}, args...), Dir: "/", Stdout: output, Stderr: output,
		Env:         append(s.inst.Environment(), "PATH=/usr/local/bin:/usr/bin:/bin", "LC_ALL=C", "HOME="+who.user.HomeDir),
		SysProcAttr: &syscall.SysProcAttr{Setsid: true, Credential: credential, UseCgroupFD: true, CgroupFD: int(dir.Fd())},
	}
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(checkInstalled(s.spec), err)
	}
	// The agent is spared when memory runs out, but its children are not.
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", cmd.Process.Pid), []byte("0"), 0)
	return cmd.Process, nil
}

// toolError says that a program has run and failed.
type toolError struct{ name, output string }

func (e *toolError) Error() string {
	const shown = 400
	words := strings.Fields(logPrefix.ReplaceAllString(e.output, ""))
	for len(words) > 1 && len(strings.Join(words, " ")) > shown {
		words = words[1:]
	}
	return e.name + " failed: " + strings.ToValidUTF8(strings.Join(words, " "), "")
}

// logPrefix is the time and the process id at the start of a server's log line.
var logPrefix = regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\d \S+ \S+ \[\d+\] `)

// runTool runs a program to its end, and returns the last lines of its output. onLine, if not nil, sees every line.
func (s *server) runTool(ctx context.Context, onLine func(string), name string, args ...string) (string, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return "", err
	}
	defer reader.Close()
	cg := cgroupOf(s.inst, toolsCgroup)
	proc, err := s.spawn(cg, writer, name, args...)
	_ = writer.Close()
	if err != nil {
		return "", err
	}
	// The program leads a process group, which includes its children.
	stop := context.AfterFunc(ctx, func() { _ = syscall.Kill(-proc.Pid, syscall.SIGKILL) })
	var lines []string
	for scanner := bufio.NewScanner(reader); scanner.Scan(); {
		if onLine != nil {
			onLine(scanner.Text())
		}
		lines = append(lines[max(0, len(lines)-keptLines):], scanner.Text())
	}
	stop()
	_ = reader.Close() // after an overlong line, the program must not block on its output
	status, err := proc.Wait()
	output := strings.Join(lines, "\n")
	switch {
	case err != nil || status.Success():
		return output, err
	case ctx.Err() != nil:
		return output, ctx.Err()
	}
	return output, &toolError{name: name, output: output}
}

// controlData is the output of pg_controldata, by label.
type controlData map[string]string

func parseControlData(output string) controlData {
	control := controlData{}
	for line := range strings.Lines(output) {
		if label, value, ok := strings.Cut(line, ":"); ok {
			control[label] = strings.TrimSpace(value)
		}
	}
	return control
}

func (s *server) controlData(ctx context.Context) (controlData, error) {
	output, err := s.runTool(ctx, nil, "pg_controldata", s.spec.DataDirectory)
	return parseControlData(output), err
}

// number returns 0 for a missing value.
func (c controlData) number(label string) int {
	n, _ := strconv.Atoi(c[label])
	return n
}

// lsn reads a position that is NULL, and so 0, while the server does not know it.
func lsn(text string) timeline.LSN {
	at, _ := timeline.ParseLSN(text)
	return at
}
