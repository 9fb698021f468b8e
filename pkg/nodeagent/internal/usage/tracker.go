package usage

import (
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/runstate"
)

const longestPreparation = 30 * time.Second

// tracker follows one workload.
type tracker struct {
	record
	// knownSince is the time from which the workload's events have reached this tracker.
	knownSince time.Duration
	// origins are the names under which the kernel reports the workload's control groups, by directory.
	origins map[string]string
	// news says that the record has changed since use was computed.
	news bool

	scannedAt time.Duration
	users     []string
	logDirs   []Software
	// sockets are the inodes of the sockets in the last scan. listens are the addresses of the listening ones.
	sockets map[string]bool
	listens []netip.AddrPort
	// suspected are the paths with the host's name in the last scan. named were also in the scan before.
	suspected, named []string
	inputs, links    []string
	use              *Use
}

// absorb moves the workload's events into its record.
func (t *tracker) absorb(w Workload, processes map[string][]int, now time.Duration, rounds ...accesses) {
	origins, programs := t.identify(processes)
	for _, events := range rounds {
		for origin, files := range events {
			certain := withinAny(origin, origins)
			if !certain && !slices.Contains(programs, origin) {
				continue
			}
			for a := range files {
				t.useSettings(a, now)

				// Another user of the same program may have opened the file, so a write proves nothing.
				if !a.written || certain && !w.Skips(a.path) {
					t.news = t.add(a, now) || t.news
				}
			}
			if certain {
				delete(events, origin)
			}
		}
	}
}

// identify returns the origins of the workload's events. During a start, it also returns those of its programs.
func (t *tracker) identify(processes map[string][]int) (origins, programs []string) {
	if t.origins == nil {
		t.origins = map[string]string{}
	}
	starting := true
	for dir, pids := range processes {
		if t.origins[dir] == "" {
			t.origins[dir] = originOf(dir, pids[0])
		}
		starting = starting && !slices.Contains(pids, t.Leader.PID)
	}
	if starting {
		for _, pid := range sample(processes) {
			programs = append(programs, byProgram+programOf(pid))
		}
	}

	origins = slices.DeleteFunc(slices.Collect(maps.Values(t.origins)), func(origin string) bool { return origin == "" })
	return origins, programs
}

// originOf returns the kernel's name for a control group, given one of the processes in it or below it.
func originOf(dir string, pid int) string {
	name := "/" + filepath.Base(dir)
	if above, _, found := strings.Cut(cgroupOf(pid)+"/", name+"/"); found {
		return above + name
	}
	return ""
}

// sample returns the first processes of each control group.
func sample(processes map[string][]int) []int {
	var list []int
	for _, pids := range processes {
		list = append(list, pids[:min(len(pids), maxScannedProcesses)]...)
	}
	return list
}

// settle finds the workload's oldest process. It returns false if there is none, or if that may still be starting.
func (t *tracker) settle(pids []int, covered coverage, now, settledAge time.Duration) bool {
	if !slices.Contains(pids, t.Leader.PID) {
		leader := oldest(pids)
		if leader.PID == 0 || now-leader.Started < settledAge {
			return false
		}

		since := covered.since
		if since != 0 {
			since = max(since, t.knownSince)
		}
		t.follow(leader, since)
		t.scannedAt = 0
		t.news = true
	}
	t.AliveAt = now
	return true
}

// scan reads what the processes have open. No event shows a write to such a file, or anything on the group's disks.
func (t *tracker) scan(w Workload, processes map[string][]int, mounts mountTable, hostName string, now time.Duration) {
	hostName, _, _ = strings.Cut(hostName, ".")
	users := map[string]bool{}
	logDirs := map[string]bool{}
	var suspected []string

	t.sockets = map[string]bool{}
	for _, pid := range sample(processes) {
		users[userOf(pid)] = true
		files := openFiles(pid, t.sockets)
		if t.scannedAt == 0 {
			files = append(files, mappedFiles(pid)...)
		}

		for _, a := range files {
			disk := slices.IndexFunc(w.Disks, func(dir string) bool { return within(a.path, dir) })
			switch {
			case disk >= 0 && mayBeData(a.path):
				suspected = append(suspected, namedAfter(hostName, w.Disks[disk], a.path))
			case disk >= 0, w.Skips(a.path), !mounts.holds(a.path) && !within(a.path, logRoot):
			case a.written && !mayBeData(a.path):
				logDirs[filepath.Dir(a.path)] = true
			case a.written || isRegular(a.path):
				t.news = t.add(a, now) || t.news
			}
		}
	}

	t.confirmNames(w, suspected)

	// A standby needs no log, but a server fails without the directory, unless it creates that itself.
	t.logDirs = nil
	for _, dir := range slices.Sorted(maps.Keys(logDirs)) {
		if !slices.Contains(shared, dir) && createdBefore(dir, t.startOf(processes).began) {
			t.logDirs = append(t.logDirs, Software{Path: dir})
		}
	}

	delete(users, "")
	t.users = slices.Sorted(maps.Keys(users))
	t.scannedAt = now
}

// confirmNames keeps the paths with the host's name that the last scan has found too.
func (t *tracker) confirmNames(w Workload, suspected []string) {
	// A mail's file name contains the host's name too, but no server keeps that file open.
	suspected = outermost(slices.DeleteFunc(suspected, func(path string) bool { return path == "" }))
	t.named = nil
	for _, path := range suspected {
		if slices.Contains(t.suspected, path) && !w.Accepts(path) {
			t.named = append(t.named, path)
		}
	}
	t.suspected = suspected
}

// startOf dates the workload's start. It began when the control group of the oldest process was created.
func (t *tracker) startOf(processes map[string][]int) start {
	// The kernel rounds both the start times of processes and the times of files down.
	s := start{serverStarted: time.Now().Add(t.Leader.Started - runstate.BootTime() - clockTick)}
	s.began = s.serverStarted

	for dir, pids := range processes {
		if info, err := os.Stat(dir); err == nil && slices.Contains(pids, t.Leader.PID) {
			s.began = info.ModTime()
		}
	}
	// A control group may have outlasted an earlier start, and a file that was edited since is no output.
	if s.serverStarted.Sub(s.began) > longestPreparation {
		s.began = s.serverStarted
	}
	return s
}

func (t *tracker) incomplete(covered coverage) string {
	switch {
	case covered.err != nil:
		return covered.err.Error()
	case !t.SawStart:
		return "the agent did not observe its start"
	case t.Full:
		return "it uses too many files"
	}
	return ""
}
