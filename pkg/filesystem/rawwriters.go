package filesystem

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/pidfd"
)

// KillRawWriters sends SIGKILL to the processes that have the block device itself open for writing, and returns their ids. It does
// not wait, because their writes may be blocked: a killed process never sees the result. Process 1 and Quorate's own are left alone.
func (p Place) KillRawWriters() (killed []int) {
	for _, pid := range processes() {
		if !writesDevice(pid, p.number()) || protected(pid) {
			continue
		}
		process, err := pidfd.Open(pid)
		if err != nil {
			continue
		}
		// Check again with the pidfd open, because the process id may have been reused.
		if writesDevice(pid, p.number()) && process.Signal(unix.SIGKILL) == nil {
			killed = append(killed, pid)
		}
		process.Close()
	}
	return killed
}

func writesDevice(pid int, device uint64) bool {
	open, _ := os.ReadDir(procPath(pid, "fd")) // a process that has ended has nothing open
	return slices.ContainsFunc(open, func(fd os.DirEntry) bool {
		path := procPath(pid, "fd/"+fd.Name())
		var target unix.Statx_t
		// Cached attributes are enough, and asking a dead file server for newer ones would hang.
		if unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &target) != nil {
			return false
		}
		isDevice := target.Mode&unix.S_IFMT == unix.S_IFBLK && unix.Mkdev(target.Rdev_major, target.Rdev_minor) == device
		var link unix.Stat_t // its permissions show how the file was opened
		return isDevice && unix.Lstat(path, &link) == nil && link.Mode&unix.S_IWUSR != 0
	})
}
