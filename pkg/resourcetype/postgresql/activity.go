package postgresql

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// activity returns the id of one of the server's own processes, and a text that changes as it works. That is its title, which
// names the WAL segment during recovery. Before recovery, the startup process syncs every file and shows nothing in its title, so
// the text then names its open files.
func (s *server) activity(kind string) (pid int, text string) {
	pid, text = s.auxiliary(kind)
	if pid == 0 || strings.Trim(text, " \x00") != "" {
		return pid, text
	}
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, descriptor := range descriptors {
		file, _ := os.Readlink(descriptor)
		text += " " + file
	}
	return pid, text
}

// storageCounter matches the counters that only the use of a disk changes. The others also count the signals that wake an idle process.
var storageCounter = regexp.MustCompile(`(?m)^(read|write)_bytes: \d+`)

// progressWatch reports progress, which restarts the pending timeout, for as long as a process of the server works.
type progressWatch struct {
	checkedAt time.Time
	last      string
}

// report does nothing in the first second, and looks at the process once a second after that.
func (w *progressWatch) report(s *server, kind, message string) {
	if w.checkedAt.IsZero() {
		w.checkedAt = time.Now()
	}
	if time.Since(w.checkedAt) < time.Second {
		return
	}
	w.checkedAt = time.Now()
	pid, now := s.activity(kind)
	counters, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	now += strings.Join(storageCounter.FindAllString(string(counters), -1), " ")
	if now != w.last {
		w.last = now
		s.inst.Report("%s", message)
	}
}
