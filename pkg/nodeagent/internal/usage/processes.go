package usage

import (
	"os"
	"os/user"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/pidfd"
)

// Any process can end while it is read. The functions in this file then return nothing for it.

const (
	deletedSuffix = " (deleted)"
	// A server's workers are alike, so a scan reads only the first ones.
	maxScannedProcesses = 16
	maxScannedFiles     = 256
	// clockTick is USER_HZ, the unit of a process's start time.
	clockTick = 10 * time.Millisecond
)

func procPath(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// cgroupOf returns the control group of a process in the unified hierarchy.
func cgroupOf(pid int) string {
	content, _ := os.ReadFile(procPath(pid, "cgroup"))
	for line := range strings.Lines(string(content)) {
		if path, found := strings.CutPrefix(line, "0::"); found {
			return strings.TrimSuffix(strings.TrimSpace(path), deletedSuffix)
		}
	}
	return ""
}

// process identifies a process within one boot.
type process struct {
	PID     int           `json:"pid"`
	Started time.Duration `json:"started"`
}

func (p process) runs() bool { return p.PID != 0 && oldest([]int{p.PID}) == p }

func oldest(pids []int) process {
	var first process
	for _, pid := range pids {
		ticks, err := pidfd.StartTime(pid)
		started := time.Duration(ticks) * clockTick
		if err == nil && (first.PID == 0 || started < first.Started) {
			first = process{pid, started}
		}
	}
	return first
}

func programOf(pid int) string {
	program, _ := os.Readlink(procPath(pid, "exe"))
	return program
}

// userOf returns the name of a process's user. It returns "" for root, and for a user that systemd has made up.
func userOf(pid int) string {
	var stat unix.Stat_t
	if unix.Stat(procPath(pid, ""), &stat) != nil || stat.Uid == 0 {
		return ""
	}
	account, err := user.LookupId(strconv.Itoa(int(stat.Uid)))
	if err != nil {
		return ""
	}
	return account.Username
}

// openFiles lists the files that a process has open, and adds the inodes of its sockets to a set. It reads only names, so
// a hung disk cannot block it.
func openFiles(pid int, sockets map[string]bool) []access {
	dir, err := os.Open(procPath(pid, "fd"))
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(maxScannedFiles)

	var files []access
	for _, name := range names {
		link := procPath(pid, "fd/"+name)
		path, _ := os.Readlink(link)
		if inode, isSocket := strings.CutPrefix(path, "socket:["); isSocket {
			sockets[strings.TrimSuffix(inode, "]")] = true
		}

		isVolatile := withinAny(path, volatile) && !within(path, logRoot)
		if !strings.HasPrefix(path, "/") || strings.HasSuffix(path, deletedSuffix) || isVolatile {
			continue
		}
		// The permissions of the link show how the file was opened.
		if info, err := os.Lstat(link); err == nil {
			files = append(files, access{path: path, written: info.Mode()&0o200 != 0})
		}
	}
	return files
}

// mappedFiles lists the program and the libraries that a process has loaded.
func mappedFiles(pid int) []access {
	content, _ := os.ReadFile(procPath(pid, "maps"))

	var files []access
	for line := range strings.Lines(string(content)) {
		fields, path, isFile := strings.Cut(strings.TrimSuffix(line, "\n"), " /")
		if isFile && !strings.HasSuffix(path, deletedSuffix) {
			files = append(files, access{path: "/" + path, written: strings.Contains(fields, " rw-s ")})
		}
	}
	return files
}
