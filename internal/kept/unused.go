package kept

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A reader gets readerScans times readerPause to close its files. The pause is out of step with the agent's polls.
const (
	readerScans = 15
	readerPause = 130 * time.Millisecond
)

// CheckUnused refuses paths in which a process has an open file or its working directory. It waits about two seconds
// for processes that only read, because the agent opens checkpointed files several times a second.
func CheckUnused(paths ...string) error {
	return checkUnused(paths, func() { time.Sleep(readerPause) })
}

// checkUnused succeeds only after a scan of all processes that finds no user at all. Watching the readers alone would
// miss a process that opens a file during a pause.
func checkUnused(paths []string, pause func()) error {
	paths = slices.Clone(paths)
	for n, path := range paths {
		paths[n] = resolveParent(path)
	}
	for scan := 0; ; scan++ {
		found, inUse := findUser(paths)
		if !inUse {
			return nil
		}
		if !found.onlyReads || scan == readerScans {
			return fmt.Errorf("%w: process %s has %s open", ErrInUse, found.pid, found.path)
		}
		pause()
	}
}

// user is a process that holds a path.
type user struct {
	pid, path string
	onlyReads bool
}

// findUser scans all processes. It returns a reader only if there is no other kind of user.
func findUser(paths []string) (found user, inUse bool) {
	directories, _ := filepath.Glob("/proc/[0-9]*/cwd") // the patterns are valid
	files, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, link := range append(directories, files...) {
		target, _ := os.Readlink(link)
		if !slices.ContainsFunc(paths, func(path string) bool { return contains(path, target) }) {
			continue
		}
		// In another mount namespace, the same name may be another file.
		theirs, _ := os.Stat(link)
		ours, _ := os.Stat(target)
		if !os.SameFile(theirs, ours) {
			continue
		}
		found = user{pid: strings.Split(link, "/")[2], path: target, onlyReads: !mayWrite(link)}
		inUse = true
		if !found.onlyReads {
			break
		}
	}
	return found, inUse
}

// mayWrite reads the mode of a link in /proc, which shows how a descriptor was opened. The link of a working directory
// has all permissions. A link that has disappeared writes nothing.
func mayWrite(link string) bool {
	info, err := os.Lstat(link)
	return err == nil && info.Mode()&0o200 != 0
}
