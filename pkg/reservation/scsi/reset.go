package scsi

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// resetTurns has a semaphore for each host adapter. The kernel runs one reset at a time on an adapter, and answers others with EAGAIN.
var resetTurns = struct {
	sync.Mutex
	byAdapter map[string]chan struct{}
}{byAdapter: map[string]chan struct{}{}}

// awaitResetTurn waits until no other goroutine resets a disk on the adapter. The caller calls release afterwards.
func awaitResetTurn(ctx context.Context, adapter string) (release func(), err error) {
	resetTurns.Lock()
	turn := resetTurns.byAdapter[adapter]
	if turn == nil {
		turn = make(chan struct{}, 1)
		resetTurns.byAdapter[adapter] = turn
	}
	resetTurns.Unlock()
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: waiting for another reset on the same adapter: %w", ErrPath, ctx.Err())
	}
}

// adapterOf returns the SCSI host number of a block device. Devices whose number is unknown share the empty name.
func adapterOf(node string) string {
	var st unix.Stat_t
	if unix.Stat(node, &st) != nil {
		return ""
	}
	address, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d/device", unix.Major(st.Rdev), unix.Minor(st.Rdev)))
	if err != nil {
		return ""
	}
	host, _, _ := strings.Cut(filepath.Base(address), ":") // host:channel:target:lun
	return host
}
