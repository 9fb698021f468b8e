//go:build linux

package outlog

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"
)

const (
	// sweepInterval is how often all logs are checked.
	sweepInterval = 2 * time.Second
	// writePause is the least time between two checks of the logs that were written to.
	writePause = 20 * time.Millisecond
	// shortTail is what is kept of a log during a flood, or when all logs together are too large.
	shortTail = 64 << 10
	// A resource floods when floodBytes of its output are cut without a pause of floodMemory.
	floodBytes  = 4 * Max
	floodMemory = 30 * time.Second
	// All logs together may take 1/budgetShare of the file system.
	budgetShare = 4
)

// Limiter bounds the logs of a run directory as they are written, and removes those of deleted resources. Processes write
// straight to their files, so that they outlive the agent; a log can therefore exceed Max for a moment. Private
// files are bounded in the same way.
type Limiter struct {
	dir        string
	privateDir string
	deleted    func(namespace, name string) bool
	log        logr.Logger

	mu   sync.Mutex
	cuts map[string]recentCuts // by file name
}

type recentCuts struct {
	bytes int64
	last  time.Time
}

// NewLimiter returns a Limiter. deleted must return false when it cannot tell.
func NewLimiter(runDir string, deleted func(namespace, name string) bool, log logr.Logger) *Limiter {
	return &Limiter{
		dir: filepath.Join(runDir, logsDir), privateDir: filepath.Join(runDir, privateDir),
		deleted: deleted, log: log, cuts: map[string]recentCuts{},
	}
}

// Flooding returns the resources, as NAMESPACE/NAME, that have recently flooded their logs.
func (l *Limiter) Flooding() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.cuts, func(_ string, c recentCuts) bool { return time.Since(c.last) > floodMemory })
	var list []string
	for file, c := range l.cuts {
		if namespace, name, _ := resourceOf(file); c.bytes >= floodBytes {
			list = append(list, namespace+"/"+name)
		}
	}
	slices.Sort(list)
	return list
}

// Run works until ctx ends.
func (l *Limiter) Run(ctx context.Context) {
	writes := &writeWatch{dir: l.dir, privateDir: l.privateDir}
	defer writes.close()
	watched := true
	for ctx.Err() == nil {
		err := writes.renew()
		if err != nil && watched {
			l.log.Error(err, "Failed to watch the logs of resources; checking them periodically", "interval", sweepInterval.String())
		}
		watched = err == nil
		l.sweep()
		for end := time.Now().Add(sweepInterval); time.Now().Before(end) && ctx.Err() == nil; time.Sleep(writePause) {
			for _, file := range writes.next(end) {
				l.limit(file)
			}
		}
	}
}

// resourceOf is the inverse of Path. Namespaces have no dots.
func resourceOf(file string) (namespace, name string, ok bool) {
	base, isLog := strings.CutSuffix(file, logSuffix)
	namespace, name, ok = strings.Cut(base, ".")
	return namespace, name, ok && isLog
}

func (l *Limiter) private(file string) Private { return Private(filepath.Join(l.privateDir, file)) }

// limit cuts one log or private file if it is too large.
func (l *Limiter) limit(file string) {
	log, size, keep := file, sizeOf(filepath.Join(l.dir, file)), int64(Max)
	if owner, private := logOf(file); private {
		log, size, keep = owner, l.private(file).used(), Max/2 // it has no older part
	}
	if _, _, isLog := resourceOf(log); !isLog || size < Max {
		return
	}
	l.mu.Lock()
	c := recentCuts{bytes: l.cuts[log].bytes + size, last: time.Now()}
	l.cuts[log] = c
	l.mu.Unlock()
	if c.bytes >= floodBytes {
		l.cut(file, shortTail) // copying Max bytes many times a second would take the agent's CPU
	} else {
		l.cut(file, keep)
	}
}

func (l *Limiter) cut(file string, keep int64) {
	var err error
	if _, private := logOf(file); private {
		err = l.private(file).discard(keep)
	} else {
		err = rotate(filepath.Join(l.dir, file), keep)
	}
	if err != nil {
		l.log.Error(err, "Failed to truncate the log of a resource", "file", file)
	}
}

// sweep removes the logs of deleted resources, and keeps the others within their limits.
func (l *Limiter) sweep() {
	entries, _ := os.ReadDir(l.dir) // renew reports a directory that cannot be used
	total, large := l.sweepPrivate()
	for _, entry := range entries {
		file, path := entry.Name(), filepath.Join(l.dir, entry.Name())
		namespace, name, isLog := resourceOf(file)
		if !isLog || l.deleted(namespace, name) && l.remove(file) {
			continue
		}
		l.limit(file)
		size := sizeOf(path) + sizeOf(path+olderSuffix)
		if total += size; size > 2*shortTail {
			large = append(large, file)
		}
	}
	var stat unix.Statfs_t
	if unix.Statfs(l.dir, &stat) == nil && stat.Blocks > 0 && uint64(total) > stat.Blocks*uint64(stat.Bsize)/budgetShare {
		for _, file := range large {
			l.cut(file, shortTail)
		}
	}
}

// sweepPrivate limits the private files, and returns the space that they take and the large ones. Their owners remove them.
func (l *Limiter) sweepPrivate() (total int64, large []string) {
	entries, _ := os.ReadDir(l.privateDir)
	for _, entry := range entries {
		l.limit(entry.Name())
		size := l.private(entry.Name()).used()
		if total += size; size > 2*shortTail {
			large = append(large, entry.Name())
		}
	}
	return total, large
}

// remove removes a log unless a process still writes to it: nobody could bound a file without a name.
func (l *Limiter) remove(file string) bool {
	path := filepath.Join(l.dir, file)
	if hasWriter(path) || os.Remove(path) != nil {
		return false
	}
	_ = os.Remove(path + olderSuffix) // most logs have none
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.cuts, file)
	return true
}

// hasWriter asks for a read lease, which the kernel refuses while the file is open for writing (fcntl(2)).
func hasWriter(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	return errors.Is(err, unix.EAGAIN)
}

func sizeOf(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}
