// Package ledger writes numbered rows to PostgreSQL and checks that every acknowledged row is stored exactly once.
package ledger

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/quorate/quorate/test/observe"
)

const (
	// workers write at once, each over a connection of its own.
	workers = 4
	// patience is how long a worker waits for an answer before it makes a new connection.
	patience = time.Second
	// pause between attempts to connect.
	pause = 20 * time.Millisecond
)

// Writer inserts numbered rows without end, and remembers which of them the server has acknowledged. A row whose fate it does not know is
// never sent again: so none can be there twice but by the server's fault.
type Writer struct {
	pace   time.Duration
	config *pgx.ConnConfig
	last   atomic.Int64 // the highest number that was sent
	stop   context.CancelFunc
	done   sync.WaitGroup

	mu    sync.Mutex
	acked []int64
	// lives are the starts of the server, in the order in which rows were acknowledged by them first.
	lives  []Start
	errors map[string]int
}

// Start is one start of the server.
type Start struct {
	started time.Time // by the server's own clock
	First   time.Time // when the first row was acknowledged
}

// Write starts a Writer whose workers wait for pace after each row. The caller must stop it.
func Write(config *pgx.ConnConfig, pace time.Duration) *Writer {
	ctx, stop := context.WithCancel(context.Background())
	w := &Writer{pace: pace, config: config, stop: stop, errors: map[string]int{}}
	for range workers {
		w.done.Go(func() {
			for ctx.Err() == nil {
				w.failed(w.session(ctx))
				select {
				case <-ctx.Done():
				case <-time.After(pause):
				}
			}
		})
	}
	return w
}

// Stop stops the writer and waits for its workers.
func (w *Writer) Stop() {
	w.stop()
	w.done.Wait()
}

// session writes over one connection until something goes wrong.
func (w *Writer) session(ctx context.Context) error {
	opening, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	conn, err := pgx.ConnectConfig(opening, w.config)
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	defer func() {
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
		defer cancel()
		_ = conn.Close(closing)
	}()
	var started time.Time
	if err := conn.QueryRow(opening, "SELECT pg_postmaster_start_time()").Scan(&started); err != nil {
		return fmt.Errorf("asking since when the server runs: %w", err)
	}
	for ctx.Err() == nil {
		if err := w.insert(ctx, conn, started); err != nil {
			return fmt.Errorf("inserting: %w", err)
		}
		time.Sleep(w.pace)
	}
	return nil
}

// insert writes one row in a transaction of its own.
func (w *Writer) insert(ctx context.Context, conn *pgx.Conn, started time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	n := w.last.Add(1)
	_, err := conn.Exec(ctx, "INSERT INTO entries (n) VALUES ($1)", n)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		return err
	}
	w.acked = append(w.acked, n)
	if !slices.ContainsFunc(w.lives, func(l Start) bool { return l.started.Equal(started) }) {
		w.lives = append(w.lives, Start{started: started, First: time.Now()})
	}
	return nil
}

func (w *Writer) failed(err error) {
	if err == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.errors[err.Error()]++
}

// Progress is how far the writer has come.
type Progress struct {
	Acked  int
	Starts []Start
	// Errors lists each error with its count.
	Errors []string
}

// Progress reports what the server has acknowledged so far.
func (w *Writer) Progress() Progress {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := Progress{Acked: len(w.acked), Starts: slices.Clone(w.lives)}
	for _, text := range slices.Sorted(maps.Keys(w.errors)) {
		p.Errors = append(p.Errors, fmt.Sprintf("%d x %s", w.errors[text], text))
	}
	return p
}

// Check reads what is in the table, while the writer goes on, and compares.
func (w *Writer) Check(ctx context.Context) (Verdict, error) {
	w.mu.Lock()
	acked := slices.Clone(w.acked)
	w.mu.Unlock()
	conn, err := pgx.ConnectConfig(ctx, w.config)
	if err != nil {
		return Verdict{}, fmt.Errorf("connecting to read: %w", err)
	}
	defer func() { _ = conn.Close(ctx) }()
	rows, err := conn.Query(ctx, "SELECT n FROM entries")
	if err != nil {
		return Verdict{}, fmt.Errorf("reading: %w", err)
	}
	found, err := pgx.CollectRows(rows, pgx.RowTo[int64])
	if err != nil {
		return Verdict{}, fmt.Errorf("reading: %w", err)
	}
	return judge(acked, found, w.last.Load()), nil
}

// WaitForRows waits until the server has acknowledged 50 more rows.
func (w *Writer) WaitForRows(ctx context.Context, limit time.Duration) error {
	want := w.Progress().Acked + 50
	return observe.Wait(ctx, limit, "rows are acknowledged", func(context.Context) (bool, string, error) {
		p := w.Progress()
		return p.Acked >= want, strings.Join(p.Errors, "\n"), nil
	})
}
