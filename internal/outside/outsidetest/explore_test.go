//go:build linux

package outsidetest_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/proc"
)

// formatOnce is the example's code under test. Its marker protects the data that is written after it has succeeded.
func formatOnce(ctx context.Context, marker string, isMissing func(error) bool) error {
	if _, err := outside.Stat(marker); !isMissing(err) {
		return err
	}
	if _, err := proc.Output(ctx, proc.Command{Path: "format-the-disk"}); err != nil {
		return err
	}
	return durable.Replace(marker, nil, 0o600)
}

// disk is the example's model.
type disk struct{ formatted, hasData, lostData bool }

func (d *disk) answer(_ context.Context, call outside.Call) (any, error) {
	if call.Kind != outside.Command {
		return nil, outsidetest.ErrReal
	}
	d.formatted = true
	d.lostData = d.lostData || d.hasData
	return "done\n", nil
}

// startThrice is the example's scenario. It reports whether data was lost.
func startThrice(t *testing.T, run *outsidetest.Run, isMissing func(error) bool) bool {
	marker := filepath.Join(t.TempDir(), "formatted")
	var d disk
	start := func() {
		run.Start("agent", d.answer).Do(func(ctx context.Context) {
			if formatOnce(ctx, marker, isMissing) == nil {
				d.hasData = true
			}
		})
	}

	start()
	start()
	run.Heal()
	start()

	if !d.formatted || !d.hasData {
		t.Errorf("the disk has not recovered: %+v", d)
	}
	return d.lostData
}

func TestCorrectCodePasses(t *testing.T) {
	outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
		if startThrice(t, run, func(err error) bool { return errors.Is(err, fs.ErrNotExist) }) {
			t.Error("the disk was formatted twice")
		}
	})
}

func TestFailedReadTakenForAnAnswerIsFound(t *testing.T) {
	var mu sync.Mutex
	var found []string
	t.Run("exploration", func(t *testing.T) {
		outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
			if startThrice(t, run, func(err error) bool { return err != nil }) {
				fault, call, _ := run.Struck()
				mu.Lock()
				defer mu.Unlock()
				found = append(found, fault.Name+" "+call.Name)
			}
		})
	})

	slices.Sort(found)
	found = slices.Compact(found)
	if want := []string{"fail stat", "outage stat"}; !slices.Equal(found, want) {
		t.Errorf("data was lost with the faults %q, want %q", found, want)
	}
}

func TestEffects(t *testing.T) {
	type outcome struct {
		written, failed, returned bool
		took                      time.Duration
	}
	want := map[string]outcome{
		"":       {written: true, returned: true},
		"fail":   {failed: true, returned: true},
		"outage": {failed: true, returned: true},
		"lost":   {written: true, failed: true, returned: true},
		"hang":   {failed: true, returned: true, took: time.Minute},
		"slow":   {written: true, returned: true, took: 6 * time.Second},
		"crash":  {written: true},
	}
	outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
		var got outcome
		model := func(context.Context, outside.Call) (any, error) {
			got.written = true
			return nil, nil
		}
		run.Start("agent", model).Do(func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			began := time.Now()
			got.failed = proc.Run(ctx, proc.Command{Path: "write"}) != nil
			got.returned = true
			got.took = time.Since(began)
		})

		if fault, _, _ := run.Struck(); got != want[fault.Name] {
			t.Errorf("got %+v, want %+v", got, want[fault.Name])
		}
	})
}

func TestGoroutinesOfACrashedProcessChangeNothing(t *testing.T) {
	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		path := filepath.Join(t.TempDir(), "file")
		p := run.Start("agent", func(context.Context, outside.Call) (any, error) { return nil, outsidetest.ErrReal })
		result := make(chan error)
		p.Do(func(ctx context.Context) {
			go func() {
				<-ctx.Done()
				result <- durable.Replace(path, nil, 0o600)
			}()
		})

		p.Kill()

		if err := <-result; !errors.Is(err, outsidetest.ErrCrashed) {
			t.Errorf("the write returned %v", err)
		}
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the file exists: %v", err)
		}
	})
}
