// Package blockio has the reads and flushes of block devices that the disk types share. Each returns in bounded time.
package blockio

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// LookLimit is how long the first read of a disk may take.
const LookLimit = 20 * time.Second

type allowanceKey struct{}

// AllowPendingTimeout returns the context for a start or a stop. If the operator has set a pendingTimeout, no step of it is
// abandoned earlier.
func AllowPendingTimeout(ctx context.Context, inst *resourcetype.Instance) context.Context {
	if inst.PendingTimeout == v1alpha1.DefaultPendingTimeout {
		return ctx
	}
	return context.WithValue(ctx, allowanceKey{}, inst.PendingTimeout)
}

// Limit returns how long a step may take: its usual limit, or what AllowPendingTimeout allows if that is longer.
func Limit(ctx context.Context, usual time.Duration) time.Duration {
	allowed, _ := ctx.Value(allowanceKey{}).(time.Duration)
	return max(usual, allowed)
}

// Do is bounded.Do for an outside call on the device that call.Args names first.
func Do[T any](ctx context.Context, call outside.Call, limit time.Duration, f func() (T, error)) (T, error) {
	return bounded.Do(ctx, call.Args[0], limit, func() (T, error) { return outside.Do(context.Background(), call, f) })
}

// Look reports what is at the start of the device.
func Look(ctx context.Context, device string) (filesystem.Finding, error) {
	call := outside.Call{Kind: outside.Read, Name: "look", Args: []string{device}}
	return Do(ctx, call, Limit(ctx, LookLimit), func() (filesystem.Finding, error) {
		file, err := os.Open(device)
		if err != nil {
			return filesystem.Finding{}, err
		}
		defer func() { _ = file.Close() }()
		return filesystem.Look(file)
	})
}

// flushLimit is how long a disk may take to write what is cached.
const flushLimit = time.Minute

// Flush waits until the disk has what was written to the device. A device that is gone has nothing in its cache.
func Flush(ctx context.Context, device string) error {
	call := outside.Call{Kind: outside.Write, Name: "flush", Args: []string{device}}
	_, err := Do(ctx, call, Limit(ctx, flushLimit), func() (struct{}, error) {
		fd, err := unix.Open(device, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENXIO) {
			return struct{}{}, nil
		}
		if err != nil {
			return struct{}{}, err
		}
		defer func() { _ = unix.Close(fd) }()
		return struct{}{}, unix.Fsync(fd)
	})
	return err
}

// Readable reads the beginning of the device past every cache. Reads that hang count against the object: see bounded.Do.
func Readable(ctx context.Context, object, device string) error {
	call := outside.Call{Kind: outside.Read, Name: "probe", Args: []string{object}}
	_, err := Do(ctx, call, LookLimit, func() (int, error) {
		fd, err := unix.Open(device, unix.O_RDONLY|unix.O_DIRECT|unix.O_CLOEXEC, 0)
		if err != nil {
			return 0, err
		}
		defer func() { _ = unix.Close(fd) }()
		const page = 4096 // aligned, as O_DIRECT wants it
		buf, err := unix.Mmap(-1, 0, page, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
		if err != nil {
			return 0, err
		}
		defer func() { _ = unix.Munmap(buf) }()
		return unix.Pread(fd, buf, 0)
	})
	if err != nil {
		return fmt.Errorf("reading %s: %w", device, err)
	}
	return nil
}
