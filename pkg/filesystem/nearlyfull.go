package filesystem

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
)

// nearlyFullPercent is the share of blocks or inodes in use at which a file system is nearly full.
const nearlyFullPercent = 95

// ErrNearlyFull says that the file system has little space or few inodes left.
var ErrNearlyFull = lackOfSpace("the file system is nearly full")

// nearlyFull returns ErrNearlyFull or nil. It counts as df does, without the blocks that are reserved for root. The error has no
// measurement, so that a status that quotes it is written once.
func (p Place) nearlyFull(st *unix.Statfs_t) error {
	scarce := func(used, left uint64) bool { return used > 0 && used*100 >= (used+left)*nearlyFullPercent }
	switch {
	case p.ReadOnly:
		return nil
	case scarce(st.Blocks-st.Bfree, st.Bavail):
		return fmt.Errorf("%w: at least %d%% of the space on %s is used; delete files, or make the disk larger", ErrNearlyFull, nearlyFullPercent, p.Path)
	case st.Files > 0 && scarce(st.Files-st.Ffree, st.Ffree):
		return fmt.Errorf("%w: at least %d%% of the inodes on %s are used; delete files, or make the disk larger", ErrNearlyFull, nearlyFullPercent, p.Path)
	}
	return nil
}

func lackOfSpace(text string) error {
	return problem.WithCode(v1alpha1.ProblemDataDiskFull, errors.New(text))
}
