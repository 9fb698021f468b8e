package usage

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// These limits bound a record, however many files the workload uses.
const (
	maxInputs     = 128
	maxSoftware   = 8192
	maxWritten    = 64
	maxCandidates = 1024
	// mergeFrom is the number of inputs that a directory must hold to replace them in a full record.
	mergeFrom = 8
)

// record is what one workload has used since its start. It survives a restart of the agent.
type record struct {
	// Leader is the oldest process. AliveAt is the last round in which that process was known to run.
	Leader  process       `json:"leader"`
	AliveAt time.Duration `json:"aliveAt"`
	// SawStart says that the listener had every event of the start.
	SawStart bool `json:"sawStart,omitempty"`
	// Full says that a limit has kept something out.
	Full bool `json:"full,omitempty"`

	// Inputs and Software have the round of each path's last use.
	Inputs   map[string]time.Duration `json:"inputs"`
	Software map[string]time.Duration `json:"software"`
	// Settings are the inputs in /etc that the start has read, each with the round of its last use.
	Settings map[string]time.Duration `json:"settings,omitempty"`
	// Written has one file of data for each directory. It outlasts a restart of the workload, as the data does.
	Written map[string]write `json:"written"`

	// candidates are the files that were written since the last check, with their inode numbers. A number finds a file
	// again after a rename. It is 0 if it is not known.
	candidates map[string]uint64
}

// write is a file that has held data at the last check.
type write struct {
	Path string `json:"path"`
	// Lasting says that the check before had found data in its directory too.
	Lasting bool `json:"lasting,omitempty"`
}

func newRecord() record {
	return record{Inputs: map[string]time.Duration{}, Software: map[string]time.Duration{}, Written: map[string]write{}}
}

// add notes an access, and reports whether it is news.
func (r *record) add(a access, now time.Duration) bool {
	switch kind := kindOf(a.path); {
	case a.written:
		r.addWrite(a)
	case a.isDir && !isConfigDirectory(a.path):
		return false
	case kind == input:
		return r.addInput(a.path, now)
	case kind == software:
		return r.addSoftware(a.path, now)
	}
	return false
}

// useSettings notes that the workload may know a file's present content. A server that saves its own settings may write
// another file in their directory, and rename it.
func (r *record) useSettings(a access, now time.Duration) {
	if !within(a.path, "/etc") {
		return
	}
	for path := range r.Settings {
		if within(a.path, path) || a.written && filepath.Dir(a.path) == filepath.Dir(path) {
			r.Settings[path] = now
		}
	}
}

func (r *record) addSoftware(path string, now time.Duration) bool {
	_, known := r.Software[path]
	if !known && len(r.Software) >= maxSoftware {
		r.Full = true
		return false
	}
	r.Software[path] = now
	return !known
}

func (r *record) addWrite(a access) {
	// A file in a directory named tmp may be moved to its place afterwards, as in a Maildir.
	if !mayBeData(a.path) && filepath.Base(filepath.Dir(a.path)) != "tmp" || withinAny(a.path, volatile) {
		return
	}
	if r.Written[writeKey(a.path)].Lasting || len(r.candidates) >= maxCandidates {
		return
	}

	if r.candidates == nil {
		r.candidates = map[string]uint64{}
	}
	r.candidates[a.path] = a.inode
}

// writeKey returns a file's directory. In a shared directory, each file is a finding of its own.
func writeKey(file string) string {
	if dataLocation(file) == file {
		return file
	}
	return filepath.Dir(file)
}

func (r *record) addInput(path string, now time.Duration) bool {
	for dir := path; dir != "/"; dir = filepath.Dir(dir) {
		if _, known := r.Inputs[dir]; known {
			r.Inputs[dir] = now
			return false
		}
	}

	r.cover(path, now)
	if len(r.Inputs) <= maxInputs {
		return true
	}
	if dir := r.crowdedDirectory(); dir != "" {
		r.cover(dir, now)
		return true
	}
	delete(r.Inputs, path)
	r.Full = true
	return false
}

// cover adds a path in place of all inputs below it.
func (r *record) cover(path string, now time.Duration) {
	maps.DeleteFunc(r.Inputs, func(other string, _ time.Duration) bool { return within(other, path) })
	r.Inputs[path] = now
}

// crowdedDirectory returns the deepest directory that holds many inputs, or "".
func (r *record) crowdedDirectory() string {
	counts := map[string]int{}
	for path := range r.Inputs {
		for dir := filepath.Dir(path); !slices.Contains(shared, dir); dir = filepath.Dir(dir) {
			counts[dir]++
		}
	}

	var deepest string
	for _, dir := range slices.Sorted(maps.Keys(counts)) {
		if counts[dir] >= mergeFrom && strings.Count(dir, "/") > strings.Count(deepest, "/") {
			deepest = dir
		}
	}
	return deepest
}

// follow notes the workload's oldest process. listeningSince is the time from which the record has had every event.
func (r *record) follow(leader process, listeningSince time.Duration) {
	// A process that was there before only takes over from the one that has ended.
	if leader.Started < r.AliveAt {
		r.Leader = leader
		return
	}

	// The workload has started again. It may no longer need what only its former processes used.
	isOld := func(_ string, used time.Duration) bool { return used <= r.AliveAt }
	maps.DeleteFunc(r.Inputs, isOld)
	maps.DeleteFunc(r.Software, isOld)

	r.Settings = maps.Clone(r.Inputs)
	maps.DeleteFunc(r.Settings, func(path string, _ time.Duration) bool { return !within(path, "/etc") })

	r.Leader = leader
	r.Full = false
	r.SawStart = listeningSince != 0 && leader.Started+clockTick >= listeningSince
}
