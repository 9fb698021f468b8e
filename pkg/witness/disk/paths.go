package disk

import (
	"context"
	"time"
)

// pathWait is how much longer than the fastest path the others may take. The witness's vote counts for 750 ms by default, so the
// half second that data disks allow would let it expire.
const pathWait = 100 * time.Millisecond

// multipath is the reservation of a disk with several paths.
type multipath interface {
	SetPathWait(wait time.Duration)
	AvoidSlowPaths(ctx context.Context) error
}

// avoidSlowPaths keeps the next reads and writes off paths that drop frames, where they would wait for the SCSI timeout.
func (d *Device) avoidSlowPaths(ctx context.Context) {
	if paths, ok := d.pr.(multipath); ok {
		_ = paths.AvoidSlowPaths(ctx) // the I/O is tried anyway, and reports its own error
	}
}
