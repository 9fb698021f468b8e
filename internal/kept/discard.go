package kept

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/proc"
)

// Discard deletes an entry, whether or not it has expired.
func (s Store) Discard(ctx context.Context, id string) error {
	return s.withEntry(ctx, id, func(e Entry) error { return s.remove(ctx, e) })
}

// Expire deletes the entries whose retention has ended, and unfinished copies. It returns what it has deleted.
func (s Store) Expire(ctx context.Context, now time.Time) (removed []Entry, err error) {
	if !exists(s.Dir) {
		return nil, nil
	}
	err = s.locked(ctx, func(entries []Entry) error {
		removed, err = s.expire(ctx, entries, now, Retention)
		return err
	})
	return removed, err
}

func (s Store) expire(ctx context.Context, entries []Entry, now time.Time, retention time.Duration) ([]Entry, error) {
	var removed []Entry
	var failures error
	for _, e := range entries {
		inTheWay := e.expired(now, ShortRetention) && slices.ContainsFunc(e.Items, func(item Item) bool {
			return shortOfSpace(item.Location)
		})
		due := e.State == disposable || e.expired(now, retention) || inTheWay
		if !due {
			continue
		}
		if err := s.remove(ctx, e); err != nil {
			failures = errors.Join(failures, err)
		} else {
			removed = append(removed, e)
		}
	}
	return removed, failures
}

func (s Store) remove(ctx context.Context, e Entry) error {
	dir := filepath.Join(s.Dir, e.ID)
	for _, item := range e.Items {
		if err := checkUnmounted(item.Location, true); err != nil {
			return err
		}
	}
	if e.External != nil {
		if err := runProgram(ctx, e.External.Discard); err != nil {
			return err
		}
	}
	// A half-deleted entry must not look complete. On a full disk the deletion has to go ahead without that mark.
	e.State, e.External = disposable, nil
	if err := s.write(e); err != nil && !errors.Is(asNoRoom(err), ErrNoRoom) {
		return err
	}
	for _, item := range e.Items {
		if err := RemoveTree(item.Location); err != nil {
			return err
		}
		if isBeside(item.Location) { // these fail while other items remain
			_ = os.Remove(filepath.Dir(item.Location))
			_ = os.Remove(filepath.Dir(filepath.Dir(item.Location)))
		}
	}
	return RemoveTree(dir)
}

func runProgram(ctx context.Context, argv []string) error {
	if len(argv) == 0 {
		return errors.New("the entry has no command for this")
	}
	var output proc.Buffer
	if err := proc.Run(ctx, proc.Command{Path: argv[0], Args: argv[1:], Stdout: &output, Stderr: &output}); err != nil {
		return fmt.Errorf("running %s: %w: %s", argv[0], err, proc.Summary(output.String()))
	}
	return nil
}
