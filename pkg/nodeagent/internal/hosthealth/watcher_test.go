package hosthealth

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/diskhealth"
)

func TestHostProblems(t *testing.T) {
	for _, tc := range []struct {
		health health
		want   string
	}{
		{health{logBlocked: time.Second}, ""},
		{health{state: diskhealth.Slow, logBlocked: time.Minute}, "StateDiskSlow LogBlocked"},
		{health{state: diskhealth.Full, membershipErr: syscall.ENOSPC}, "StateNotWritable"},
		{health{state: diskhealth.Hung}, "StateNotWritable"},
		{health{epochsErr: syscall.ENOSPC}, "StateDiskFull"},
		{health{epochsErr: syscall.EIO}, "StateNotWritable"},
		{health{runErr: syscall.ENOSPC, flooding: []string{"demo/web"}}, "RunDirectoryFull LogFlood"},
	} {
		var reasons []string
		for _, p := range tc.health.problems("/state", "/run") {
			reasons = append(reasons, p.Reason)
		}
		if got := strings.Join(reasons, " "); got != tc.want {
			t.Errorf("%+v: got %q, want %q", tc.health, got, tc.want)
		}
	}
}
