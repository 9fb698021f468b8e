package logqueue

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBlockedReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, pipe := io.Pipe()
		w := New(pipe)
		_, _ = io.WriteString(w, "first\n")
		time.Sleep(time.Minute)
		line := strings.Repeat("x", 1023) + "\n"
		for range maxQueued/len(line) + 7 {
			_, _ = io.WriteString(w, line)
		}
		_ = w.Sync()
		if got := w.BlockedFor(); got != time.Minute+syncTimeout {
			t.Errorf("blocked for %v", got)
		}
		go func() { _, _ = w.Sync(), pipe.Close() }()
		out, err := io.ReadAll(reader)
		rest, inOrder := strings.CutPrefix(string(out), "first\n"+strings.Repeat(line, maxQueued/len(line)))
		if err != nil || !inOrder || !strings.HasSuffix(rest, `"lines":7}`+"\n") || w.BlockedFor() != 0 {
			t.Errorf("after the queued lines came %.200q (%v)", rest, err)
		}
	})
}
