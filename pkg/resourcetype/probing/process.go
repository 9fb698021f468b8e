package probing

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// checkProcesses reads /proc itself. A helper such as pgrep would have the pattern in its own command line, where
// other checks would find it.
func checkProcesses(ctx context.Context, p *v1alpha1.ProcessProbe) error {
	pattern, err := regexp.Compile(p.Pattern)
	if err != nil {
		return fmt.Errorf("health check: %w", err)
	}
	// Reading a command line blocks while its process hangs in a page fault.
	counted := make(chan int32, 1)
	go func() { counted <- countProcesses(pattern, p.FullCommand) }()
	select {
	case <-ctx.Done():
		return fmt.Errorf("health check: counting processes: %w", ctx.Err())
	case n := <-counted:
		inRange := n >= max(p.Min, 1) && (p.Max == 0 || n <= p.Max)
		if inRange == p.Invert {
			return fmt.Errorf("health check: the number of processes that match %q is %d", p.Pattern, n)
		}
		return nil
	}
}

func countProcesses(pattern *regexp.Regexp, fullCommand bool) (n int32) {
	file, terminator := "comm", "\n"
	if fullCommand {
		file, terminator = "cmdline", "\x00"
	}
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range dirs {
		raw, err := os.ReadFile(filepath.Join(dir, file))
		text := strings.ReplaceAll(strings.TrimRight(string(raw), terminator), "\x00", " ")
		if err == nil && pattern.MatchString(text) && !hasExited(dir) {
			n++
		}
	}
	return n
}

// hasExited is true for a zombie, which keeps its name. A process whose first thread alone has exited still runs.
func hasExited(dir string) bool {
	status, err := os.ReadFile(filepath.Join(dir, "status"))
	return err != nil || bytes.Contains(status, []byte("\nState:\tZ")) && bytes.Contains(status, []byte("\nThreads:\t1\n"))
}
