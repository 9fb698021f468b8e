package filesystem

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
)

// A job's tool is not the process that the agent has started, and its work must count all the same.
func TestJobReportsTheWorkOfItsTool(t *testing.T) {
	jobs := JobsOf(t.TempDir(), cgrouptest.Root(t), "uid")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	reports := 0
	_, _, err := jobs.run(ctx, checkJob, []string{"cksum"}, "/dev/zero", func(string, ...any) {
		if reports++; reports == 3 {
			cancel()
		}
	})
	if !errors.Is(err, context.Canceled) || jobs.Preparing() {
		t.Errorf("run() = %v after %d reports", err, reports)
	}
}
