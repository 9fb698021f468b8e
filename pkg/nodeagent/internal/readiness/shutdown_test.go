package readiness

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

func TestShutdownUnit(t *testing.T) {
	for answers, want := range map[string]int{
		"active active": 0, "deactivating deactivating": 0, "inactive active inactive": 0, "failed failed active": 0,
		"active inactive inactive": 1, "activating activating": 1, "active timeout timeout": 1,
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			left := strings.Fields(answers)
			problems := state.NewProblems(func() {})
			WatchShutdownUnit(ctx, func(context.Context) (string, error) {
				answer := left[0]
				if left = left[1:]; len(left) == 0 {
					cancel()
				}
				if answer == "timeout" {
					return "", context.DeadlineExceeded
				}
				return answer, nil
			}, problems)
			if got := problems.List(); len(got) != want {
				t.Errorf("after %s: %v", answers, got)
			}
		})
	}
}
