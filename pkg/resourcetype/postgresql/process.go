package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

const (
	pidFile = "postmaster.pid"
	// sharedSocketDir is where Debian's psql looks for a server.
	sharedSocketDir = "/var/run/postgresql"
	// senderGrace is how long standbys have to confirm the shutdown checkpoint.
	senderGrace = 500 * time.Millisecond
)

// recordedPID returns the process in the data directory's lock file, or 0.
func (s *server) recordedPID() int {
	raw, _ := s.readData(pidFile)
	first, _, _ := strings.Cut(string(raw), "\n")
	pid, _ := strconv.Atoi(first)
	return max(pid, 0)
}

// stopping reports whether the server has begun to shut down, as after an interrupted stop.
func (s *server) stopping() bool {
	raw, _ := s.readData(pidFile)
	return strings.HasSuffix(string(raw), "\nstopping\n")
}

// postmaster returns the server's main process, or nil if it does not run. The caller closes it. The process is found without the data
// directory, which may be gone or unreadable.
func (s *server) postmaster() *pidfd.Process {
	cg := cgroupOf(s.inst, serverCgroup)
	raw, _ := os.ReadFile(s.socket() + ".lock")
	first, _, _ := strings.Cut(string(raw), "\n")
	pid, err := strconv.Atoi(first)
	if err != nil {
		return nil
	}
	proc, err := pidfd.Open(pid)
	if err != nil {
		return nil
	}
	if ours, _ := cg.Has(pid); !ours || proc.Ended() {
		proc.Close()
		return nil
	}
	return proc
}

func (s *server) running() bool {
	proc := s.postmaster()
	if proc != nil {
		proc.Close()
	}
	return proc != nil
}

// signal signals the server if it runs.
func (s *server) signal(sig unix.Signal) error {
	proc := s.postmaster()
	if proc == nil {
		return nil
	}
	defer proc.Close()
	if err := proc.Signal(sig); err != nil && !proc.Ended() {
		return fmt.Errorf("sending %s to the server: %w", unix.SignalName(sig), err)
	}
	return nil
}

// auxiliary returns the id and the title of one of the server's own processes, such as its checkpointer, or 0. The title of a client's
// backend could begin with the same word, but ends its address with "(port)" or "[local]".
func (s *server) auxiliary(kind string) (int, string) {
	pids, _ := cgroupOf(s.inst, serverCgroup).Processes()
	for _, pid := range pids {
		raw, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		title, ok := strings.CutPrefix(string(raw), "postgres: "+s.inst.Resource.String()+": "+kind)
		if ok && !strings.ContainsAny(title, "([") {
			return pid, title
		}
	}
	return 0, ""
}

// start starts the server as a standby of nobody. It returns once the server can be signalled.
func (i *instance) start(ctx context.Context, hotStandby bool) error {
	cg := cgroupOf(i.inst, serverCgroup)
	if err := errors.Join(cg.Kill(ctx), cgroupOf(i.inst, toolsCgroup).Kill(ctx), i.makeRunDir()); err != nil {
		return err
	}
	firstStart := i.state.Port == 0
	i.session.Close()
	i.primary, i.standby, i.written = primaryMemory{}, standbyMemory{}, configFiles{}
	i.state = runState{Port: i.spec.Port, Parameters: i.state.Parameters, Working: i.state.Working, NoHotStandby: !hotStandby, Access: i.state.Access, Programs: i.state.Programs}
	if err := i.acceptForStart(ctx, firstStart); err != nil {
		return err
	}
	i.state.Starting = new(append([]v1alpha1.NameValue{}, i.state.Parameters...))
	i.state.LogicalSlots = !hotStandby && i.slotsNeedHotStandby()
	if hotStandby || i.state.LogicalSlots {
		control, err := i.controlData(ctx)
		if err != nil {
			return err
		}
		i.state.Raised = raisedLimits(i.state.Parameters, control)
	}
	i.state.SkipTimelines = i.skipTimelines
	i.notes.reached.Store(0)
	i.guarded = false
	i.noteUnmanagedRun()
	i.handOverArchive()
	i.padSegments()
	if err := i.prepareStart(); err != nil {
		return fmt.Errorf("preparing %s: %w", i.spec.DataDirectory, err)
	}
	if err := errors.Join(i.prepareUnlogged(ctx, !hotStandby), i.markSlotsSynced(), i.configure()); err != nil {
		return err
	}
	if err := i.launch(); err != nil {
		return err
	}
	i.starts.noteStart(time.Now())
	// An interrupted wait would make the next call kill the starting server.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	return await(ctx, func() (bool, error) {
		if alive, err := cg.Populated(); err == nil && !alive {
			return false, exited(i.inst)
		}
		return i.running(), nil
	})
}

func (i *instance) launch() error {
	who, err := serverAccount()
	if err != nil {
		return err
	}
	log, err := outlog.Open(outlog.Path(i.inst))
	if err != nil {
		return err
	}
	defer log.Close()
	sockets := []string{i.runPath(socketDir)}
	if info, err := os.Stat(sharedSocketDir); err == nil && ownerOf(info) == who.uid {
		sockets = append(sockets, sharedSocketDir)
	}
	if err := removeIfPresent(i.socket() + ".lock"); err != nil {
		return err
	}
	proc, err := i.spawn(cgroupOf(i.inst, serverCgroup), log, "postgres", "-D", i.spec.DataDirectory,
		"-c", "config_file="+i.runPath(settingsFile), "-c", "hba_file="+i.runPath(accessFile), "-c", "ident_file="+i.runPath(identFile),
		"-c", "unix_socket_directories="+strings.Join(sockets, ","), "-c", "cluster_name="+i.inst.Resource.String())
	if err != nil {
		return err
	}
	pidfd.Reap(proc, func(*os.ProcessState, error) {})
	return nil
}

func removeIfPresent(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func ownerOf(info fs.FileInfo) int {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(stat.Uid)
	}
	return -1
}

// checkUnused fails if a server that Quorate has not started uses the data directory. After a power cut, the PID in the lock file may
// belong to any other process.
func (s *server) checkUnused() error {
	pid := s.recordedPID()
	cwd, _ := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "cwd"))
	program, _ := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "exe"))
	if cwd == s.spec.DataDirectory && slices.Contains([]string{"postgres", "postgres (deleted)"}, filepath.Base(program)) {
		return fmt.Errorf("another PostgreSQL server (PID %d) uses %s: stop it, and keep it from starting at boot", pid, s.spec.DataDirectory)
	}
	return nil
}

// stop shuts the server down cleanly. A primary first sends its connected standbys all of its WAL.
func (i *instance) stop(ctx context.Context) error {
	i.session.Close()
	i.starts.noteStop()
	i.archive.backlog.stop()
	return errors.Join(i.shutDown(ctx), i.revealUnlogged())
}

func (s *server) shutDown(ctx context.Context) error {
	if proc := s.postmaster(); proc != nil {
		defer proc.Close()
		_ = proc.Signal(unix.SIGINT) // fails only if it has exited
		var checkpointed time.Time
		err := await(ctx, func() (bool, error) {
			if !checkpointed.IsZero() && time.Since(checkpointed) > senderGrace {
				_ = proc.Signal(unix.SIGQUIT)
			} else if pid, _ := s.auxiliary("checkpointer"); pid != 0 && !s.checkpointerLingers() {
				checkpointed = time.Time{}
			} else if checkpointed.IsZero() {
				checkpointed = time.Now()
			}
			return proc.Ended(), nil
		})
		if err != nil {
			return fmt.Errorf("waiting for the server to shut down: %w", err)
		}
	}
	return cgroupOf(s.inst, serverCgroup).Kill(ctx)
}

// startHistory counts the starts that have failed in a row.
type startHistory struct {
	// startedAt is zero unless the server is expected to run.
	startedAt time.Time
	failures  int
	lastError error
	retryAt   time.Time
	// recloned is set once failed starts have been answered with a new copy, so that this happens only once.
	recloned bool
}

// stableAfter is how long a server must run for its exit not to count as a failed start.
const stableAfter = 10 * time.Second

func (h *startHistory) noteStart(now time.Time) { h.startedAt = now }

func (h *startHistory) noteStop() { h.startedAt = time.Time{} }

func (h *startHistory) noteFailure(now time.Time, err error) {
	h.startedAt, h.retryAt = time.Time{}, now.Add(time.Duration(min(h.failures, 10))*time.Second)
	h.failures, h.lastError = h.failures+1, err
}

func (h *startHistory) noteHealthy(now time.Time) {
	if now.Sub(h.startedAt) > stableAfter {
		h.failures, h.recloned = 0, false
	}
}
