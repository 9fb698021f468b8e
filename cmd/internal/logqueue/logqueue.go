// Package logqueue decouples a process from the reader of its log. A stalled journal or a full pipe costs log lines, and never
// blocks the goroutine that logs.
package logqueue

import (
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	// maxQueued is how many bytes may wait before lines are dropped.
	maxQueued = 1 << 20
	// syncTimeout bounds Sync. It is short, because an agent that exits must make way for the next within its lease.
	syncTimeout = 100 * time.Millisecond
)

// Writer queues lines and writes them in the background. It is safe for concurrent use.
type Writer struct {
	out io.Writer

	mu      sync.Mutex
	queued  []byte
	dropped int
	// drained is closed when the queue is empty; it is nil while nothing is being written.
	drained chan struct{}
	// since is when the pending write began.
	since time.Time
}

// New returns a Writer for JSON lines.
func New(out io.Writer) *Writer { return &Writer{out: out} }

// Write queues one line, or drops it if the queue is full. It never fails.
func (w *Writer) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queued) >= maxQueued {
		w.dropped++
		return len(line), nil
	}
	w.queued = append(w.queued, line...)
	if w.drained == nil {
		w.drained, w.since = make(chan struct{}), time.Now()
		go w.drain()
	}
	return len(line), nil
}

func (w *Writer) drain() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.queued) > 0 {
		lines := w.queued
		if w.dropped > 0 {
			lines = fmt.Appendf(lines, `{"level":"warn","ts":%q,"msg":"Dropped log lines while the log was blocked","lines":%d}`+"\n",
				time.Now().Format(time.RFC3339Nano), w.dropped)
		}
		w.queued, w.dropped, w.since = nil, 0, time.Now()
		w.mu.Unlock()
		_, _ = w.out.Write(lines) // there is nowhere to report a broken log
		w.mu.Lock()
	}
	close(w.drained)
	w.drained = nil
}

// Sync waits briefly for the queue to drain. It never fails.
func (w *Writer) Sync() error {
	w.mu.Lock()
	drained := w.drained
	w.mu.Unlock()
	if drained != nil {
		select {
		case <-drained:
		case <-time.After(syncTimeout):
		}
	}
	return nil
}

// BlockedFor returns how long the pending write has taken so far, or 0 if there is none.
func (w *Writer) BlockedFor() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.drained == nil {
		return 0
	}
	return time.Since(w.since)
}
