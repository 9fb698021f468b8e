package filesystem

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/pidfd"
)

// shutdownPoll is how often a file system is checked while its shutdown begins.
const shutdownPoll = 5 * time.Millisecond

// KillRawWriters sends SIGKILL to the processes that have the block device, or one above it, open for writing, and
// returns their ids. It does not wait, because their writes may be blocked: a killed process never sees the result.
// Process 1 and Quorate's own are left alone.
func (p Place) KillRawWriters() (killed []int) {
	return search(outside.Write, "kill writers", p, func() []int { return killWriters(p.stack(), writableFile.isDevice) })
}

// SilenceWriters keeps applications from seeing their writes in flight succeed. It shuts down the ext4 and XFS file
// systems on the device and above it, and kills the processes that bypass those. It works while I/O is blocked.
func (p Place) SilenceWriters(ctx context.Context) (killed []int, err error) {
	call := outside.Call{Kind: outside.Write, Name: "silence writers", Args: []string{p.Device}}
	return outside.Do(ctx, call, func() ([]int, error) { return p.silenceWriters(ctx) })
}

func (p Place) silenceWriters(ctx context.Context) (killed []int, err error) {
	stack := p.stack()
	entrances := map[uint64][]string{}
	for _, pid := range processes() { // only an open file leads to a file system that was unmounted lazily
		for _, file := range writableFiles(pid, stack) {
			entrances[file.device] = append(entrances[file.device], file.path())
		}
	}
	for _, device := range stack {
		err = errors.Join(err, device.beginShutdown(ctx, entrances[device.number()]))
	}
	// ext4 reports the success of a direct write that began before the shutdown.
	return killWriters(stack, func(f writableFile) bool { return f.isDevice() || f.isDirect() }), err
}

// beginShutdown returns once the device's file system fails all calls. The rest of a shutdown waits for I/O.
func (p Place) beginShutdown(ctx context.Context, openFiles []string) error {
	mounts := p.Mountpoints()
	for _, c := range copies(p.Major, p.Minor) {
		mounts = append(mounts, c.path)
	}
	for _, path := range slices.Concat(mounts, openFiles) {
		file, err := openOn(path, p.number())
		if errors.Is(err, unix.EIO) && isOn(path, p.number()) {
			return nil // it is shut down already
		}
		if err == nil {
			return awaitShutdown(ctx, file, path)
		}
	}
	if left := p.Mountpoints(); len(left) > 0 {
		return fmt.Errorf("cannot shut down the file system on %s: unmount what covers it", left[0])
	}
	return nil
}

// awaitShutdown takes over the file.
func awaitShutdown(ctx context.Context, file *os.File, path string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	fd := int(file.Fd())
	outcome := make(chan error, 2)
	polled := make(chan struct{})
	go func() {
		defer close(polled)
		for tick.Sleep(ctx, shutdownPoll) == nil {
			if _, err := unix.Fgetxattr(fd, "trusted.quorate", nil); errors.Is(err, unix.EIO) { // see InService
				outcome <- nil
				return
			}
		}
	}()
	go func() {
		outcome <- shutDownOpen(fd, path)
		<-polled
		_ = file.Close()
	}()
	select {
	case err := <-outcome:
		return err
	case <-ctx.Done():
		return fmt.Errorf("shutting down the file system on %s: %w", path, ctx.Err())
	}
}

func killWriters(stack []Place, matches func(writableFile) bool) (killed []int) {
	writes := func(pid int) bool { return slices.ContainsFunc(writableFiles(pid, stack), matches) }
	for _, pid := range processes() {
		if !writes(pid) || protected(pid) {
			continue
		}
		process, err := pidfd.Open(pid)
		if err != nil {
			continue
		}
		// Check again with the pidfd open, because the process id may have been reused.
		if writes(pid) && process.Signal(unix.SIGKILL) == nil {
			killed = append(killed, pid)
		}
		process.Close()
	}
	return killed
}

// writableFile is a descriptor through which a process can write to a block device.
type writableFile struct {
	pid    int
	fd     string
	mode   uint16
	device uint64
}

func (f writableFile) path() string   { return procPath(f.pid, "fd/"+f.fd) }
func (f writableFile) isDevice() bool { return f.mode&unix.S_IFMT == unix.S_IFBLK }

func (f writableFile) isDirect() bool {
	info, _ := os.ReadFile(procPath(f.pid, "fdinfo/"+f.fd)) // the file may have been closed
	_, rest, _ := strings.Cut(string(info), "flags:")
	var flags int
	_, err := fmt.Sscanf(rest, "%o", &flags)
	return err == nil && flags&unix.O_DIRECT != 0
}

// writableFiles returns the process's writable descriptors for the devices and for files on them.
func writableFiles(pid int, stack []Place) (files []writableFile) {
	open, _ := os.ReadDir(procPath(pid, "fd")) // a process that has ended has nothing open
	for _, fd := range open {
		file := writableFile{pid: pid, fd: fd.Name()}
		var target unix.Statx_t
		// Cached attributes are enough, and asking a dead file server for newer ones would hang.
		if unix.Statx(unix.AT_FDCWD, file.path(), unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &target) != nil {
			continue
		}
		file.mode = target.Mode
		file.device = unix.Mkdev(target.Dev_major, target.Dev_minor)
		if file.isDevice() {
			file.device = unix.Mkdev(target.Rdev_major, target.Rdev_minor)
		}
		var link unix.Stat_t // its permissions show how the file was opened
		if includes(stack, file.device) && unix.Lstat(file.path(), &link) == nil && link.Mode&unix.S_IWUSR != 0 {
			files = append(files, file)
		}
	}
	return files
}
