package filesystem

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"
)

func TestNearlyFull(t *testing.T) {
	for name, tc := range map[string]struct {
		st       unix.Statfs_t
		readOnly bool
		want     bool
	}{
		"94% of the blocks":      {st: unix.Statfs_t{Blocks: 1000, Bfree: 60, Bavail: 60}},
		"95% of the blocks":      {st: unix.Statfs_t{Blocks: 1000, Bfree: 50, Bavail: 50}, want: true},
		"the rest is root's":     {st: unix.Statfs_t{Blocks: 1000, Bfree: 90, Bavail: 40}, want: true},
		"no inodes left":         {st: unix.Statfs_t{Blocks: 1000, Bfree: 900, Bavail: 900, Files: 100}, want: true},
		"inodes are not counted": {st: unix.Statfs_t{Blocks: 1000, Bfree: 900, Bavail: 900}},
		"read-only":              {st: unix.Statfs_t{Blocks: 1000}, readOnly: true},
	} {
		err := Place{Path: "/srv", ReadOnly: tc.readOnly}.nearlyFull(&tc.st)
		if errors.Is(err, ErrNearlyFull) != tc.want {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
