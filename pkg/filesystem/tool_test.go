package filesystem

import (
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"
)

// Code that enters a namespace ends its thread afterwards. That must not be a thread that has started a tool.
func TestToolSurvivesTheEndOfOtherThreads(t *testing.T) {
	const count = 8
	dir := t.TempDir()
	var tools sync.WaitGroup
	for range count {
		tools.Go(func() {
			script := `touch "$0/$$"; until [ -e "$0/done" ]; do sleep 0.02; done`
			if _, _, err := run(t.Context(), []string{"sh", "-c", script}, dir, t.Logf); err != nil {
				t.Error(err)
			}
		})
	}
	for started := []os.DirEntry(nil); len(started) < count && !t.Failed(); time.Sleep(10 * time.Millisecond) {
		started, _ = os.ReadDir(dir)
	}
	const threads = 64 // more than the process has, so that each idle one ends
	var locked, ended sync.WaitGroup
	locked.Add(threads)
	for range threads {
		ended.Go(func() {
			runtime.LockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	ended.Wait()
	if err := os.WriteFile(filepath.Join(dir, "done"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	tools.Wait()
}
