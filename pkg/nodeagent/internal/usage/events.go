package usage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/runstate"
)

const (
	// burst is the number of events that the listener handles before it pauses, and so bounds its memory.
	burst = 50_000
	// refill is what each round adds to that budget. It bounds the cost for a host that opens new files all the time.
	refill = 2000
	// hotAfter is the number of events in a round after which the kernel keeps quiet about a file.
	hotAfter = 8
	// hotSettingAfter is the same for an input in /etc. An editor and a syntax check open it many times before a reload.
	hotSettingAfter = 100
	// maxSpared is the number of the agent's own events in a round that do not count toward these limits.
	maxSpared = 500
	// maxTracked bounds the counted files and the remembered processes.
	maxTracked = 4096

	// These are notifications. The kernel never makes a process wait for the agent.
	eventMask = unix.FAN_OPEN | unix.FAN_OPEN_EXEC | unix.FAN_CLOSE_WRITE | unix.FAN_ONDIR

	// byProgram begins the origin of a process that had ended before its first event was read.
	byProgram = "program "
)

// access is a file that a process has opened, or has closed after opening it for writing.
type access struct {
	path           string
	inode          uint64
	isDir, written bool
}

// accesses are listed by origin, which is the control group of the process.
type accesses map[string]map[access]bool

// coverage says what the listener can have missed.
type coverage struct {
	// since is the boot time from which it has had every event. It is 0 while it does not listen.
	since time.Duration
	// gap says that events were lost in this round.
	gap bool
	err error
}

// listener collects the file accesses of all processes of the host with fanotify.
type listener struct {
	mu     sync.Mutex
	file   *os.File
	fd     int
	closed bool
	coverage

	marks    []mark
	budget   int
	expected bool
	seen     accesses
	// origins remembers processes, which may end before their last event is read.
	origins map[int32]string
	counts  map[[2]uint64]int
	spared  int
	muted   bool
}

// expect prepares for a start, which opens many files at once.
func (l *listener) expect() {
	l.mu.Lock()
	defer l.mu.Unlock()

	collected := 0
	for _, files := range l.seen {
		collected += len(files)
	}
	l.budget = burst - collected
	l.expected = true
	l.resume()
}

// collect ends a round, and returns its events. It replaces the marks unless they are nil, and listens if that is needed.
func (l *listener) collect(marks []mark, needed bool) (accesses, coverage) {
	l.mu.Lock()
	defer l.mu.Unlock()
	seen, before := l.seen, l.coverage

	l.seen = nil
	l.counts = nil
	l.spared = 0
	l.gap = false
	l.budget = min(burst, l.budget+refill)

	// A quiet file may be the next workload's, so it stays quiet for one round only.
	if l.muted {
		_ = unix.FanotifyMark(l.fd, unix.FAN_MARK_FLUSH, 0, unix.AT_FDCWD, "") // it fails only for a wrong argument
		l.muted = false
	}

	if marks != nil && !slices.Equal(marks, l.marks) {
		l.marks = marks
		l.pause()
	}
	// An announced start may concern a resource that this round does not know yet.
	if needed || l.expected {
		l.resume()
	} else {
		l.pause()
	}
	l.expected = false

	// A change of the marks interrupts the events for microseconds, which does not count as a pause.
	if before.since != 0 && l.since != 0 {
		l.since = before.since
	}
	return seen, before
}

// resume sets the marks, unless they are set.
func (l *listener) resume() {
	if l.since != 0 || l.closed {
		return
	}
	if l.err = l.open(); l.err != nil {
		return
	}

	for _, m := range l.marks {
		scope := uint(unix.FAN_MARK_MOUNT)
		if m.whole {
			scope = unix.FAN_MARK_FILESYSTEM
		}
		err := unix.FanotifyMark(l.fd, unix.FAN_MARK_ADD|scope, eventMask, unix.AT_FDCWD, m.path)
		if err != nil && !errors.Is(err, unix.ENOENT) {
			l.err = fmt.Errorf("fanotify cannot watch %s: %w", m.path, err)
		}
	}
	l.since = runstate.BootTime()
}

// pause removes the marks, so that opening a file costs nothing more.
func (l *listener) pause() {
	if l.since == 0 {
		return
	}
	for _, scope := range []uint{unix.FAN_MARK_MOUNT, unix.FAN_MARK_FILESYSTEM} {
		_ = unix.FanotifyMark(l.fd, unix.FAN_MARK_FLUSH|scope, 0, unix.AT_FDCWD, "") // it fails only for a wrong argument
	}
	l.since = 0
}

func (l *listener) open() error {
	if l.file != nil {
		return nil
	}
	const flags = unix.FAN_CLASS_NOTIF | unix.FAN_CLOEXEC | unix.FAN_NONBLOCK
	fd, err := unix.FanotifyInit(flags, unix.O_RDONLY|unix.O_LARGEFILE|unix.O_CLOEXEC|unix.O_NONBLOCK)
	if err != nil {
		return fmt.Errorf("the kernel offers no fanotify: %w", err)
	}

	l.fd = fd
	l.file = os.NewFile(uintptr(fd), "fanotify")
	go l.read(l.file)
	return nil
}

// close ends the listener for good.
func (l *listener) close() {
	l.mu.Lock()
	file := l.file
	l.pause()
	l.closed = true
	l.muted = false
	l.mu.Unlock()

	if file != nil {
		file.Close()
	}
}

func (l *listener) read(file *os.File) {
	buffer := make([]byte, 64*unix.FAN_EVENT_METADATA_LEN)
	for {
		// Any other error concerns one file that the kernel could not open, and the kernel has dropped its event.
		n, err := file.Read(buffer)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		l.handle(buffer[:n])
	}
}

// handle records a sequence of struct fanotify_event_metadata.
func (l *listener) handle(events []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()

	var located int32
	for event := range slices.Chunk(events, unix.FAN_EVENT_METADATA_LEN) {
		mask := binary.NativeEndian.Uint64(event[8:])
		fd := int(int32(binary.NativeEndian.Uint32(event[16:])))
		pid := int32(binary.NativeEndian.Uint32(event[20:]))

		l.budget--
		if mask&unix.FAN_Q_OVERFLOW != 0 || l.budget < 0 {
			l.budget = 0
			l.gap = true
			l.pause()
		} else {
			// systemd moves a new process into its unit, so an earlier answer is only a fallback.
			if pid != located {
				l.locate(pid)
				located = pid
			}
			l.record(pid, fd, mask)
		}
		if fd >= 0 {
			_ = unix.Close(fd)
		}
	}
}

func (l *listener) locate(pid int32) {
	if l.origins == nil || len(l.origins) >= maxTracked {
		l.origins = map[int32]string{}
	}
	// A process of another PID namespace has the id 0.
	if pid == 0 || int(pid) == os.Getpid() {
		return
	}
	if cgroup := cgroupOf(int(pid)); cgroup != "" {
		l.origins[pid] = cgroup
	}
}

func (l *listener) record(pid int32, fd int, mask uint64) {
	var stat unix.Stat_t
	if pid == 0 || unix.Fstat(fd, &stat) != nil {
		return
	}
	isDir := stat.Mode&unix.S_IFMT == unix.S_IFDIR
	path, err := os.Readlink("/proc/self/fd/" + strconv.Itoa(fd))
	a := access{strings.TrimSuffix(path, deletedSuffix), stat.Ino, isDir, mask&unix.FAN_CLOSE_WRITE != 0}

	// The agent lists a checkpoint's directories again and again. That must not hide a server's reload.
	own := int(pid) == os.Getpid()
	if own && isDir && isConfigDirectory(path) && l.spared < maxSpared {
		l.spared++
	} else {
		l.muteIfHot(fd, &stat, mask, a.path)
	}
	if own || err != nil || !isDir && stat.Mode&unix.S_IFMT != unix.S_IFREG {
		return
	}

	// A daemon's first process reads the configuration, forks and ends. Its program still identifies it.
	if l.origins[pid] == "" && mask&unix.FAN_OPEN_EXEC != 0 {
		l.origins[pid] = byProgram + path
	}
	l.note(l.origins[pid], a)
}

func (l *listener) note(origin string, a access) {
	if origin == "" || withinAny(a.path, volatile) {
		return
	}

	if l.seen == nil {
		l.seen = accesses{}
	}
	if l.seen[origin] == nil {
		l.seen[origin] = map[access]bool{}
	}
	l.seen[origin][a] = true
}

// muteIfHot stops the events about a file that a busy server opens for every request.
func (l *listener) muteIfHot(fd int, stat *unix.Stat_t, mask uint64, path string) {
	if l.counts == nil || len(l.counts) >= maxTracked {
		l.counts = map[[2]uint64]int{}
	}
	file := [2]uint64{stat.Dev, stat.Ino}
	l.counts[file]++
	if l.counts[file] < hotAfter || l.closed {
		return
	}
	if l.counts[file] < hotSettingAfter && within(path, "/etc") && kindOf(path) == input {
		return
	}

	// Without the mark, the events only use up the budget.
	const flags = unix.FAN_MARK_ADD | unix.FAN_MARK_IGNORED_MASK | unix.FAN_MARK_IGNORED_SURV_MODIFY
	_ = unix.FanotifyMark(l.fd, flags, mask&(unix.FAN_OPEN|unix.FAN_CLOSE_WRITE), fd, "")
	l.muted = true
}
