// Package outside is the seam for calls that leave the process: commands, reads of /proc, /sys and state files, durable
// writes, and calls to peers and daemons. Package outsidetest uses the seam to answer these calls from a model, and to
// make each of them fail, hang or answer late.
//
// The packages proc and durable already make their calls here. Other code reads with ReadFile, Readlink and Stat, and
// wraps any other call in Do or Run. In a program, the seam costs one atomic load for each call.
//
// An observation that comes through the seam is true, false or unknown. An error means unknown, unless the error is
// itself the answer, as fs.ErrNotExist is. A caller must not turn unknown into a stop, a promotion, a deletion or Ready.
// A change that has returned an error may still have taken effect.
package outside

import (
	"context"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
)

// Kind says where a call goes.
type Kind string

// The kinds of calls.
const (
	// Command runs a program. Call.Input is its proc.Command, and the result is its standard output as a string.
	Command Kind = "command"
	// Read observes a file, a device or the kernel, and changes nothing.
	Read Kind = "read"
	// Write changes a file, a device or the kernel.
	Write Kind = "write"
	// Peer asks another process, such as another node's agent, the API server or systemd.
	Peer Kind = "peer"
)

// Call describes a call to a test.
type Call struct {
	Kind Kind
	// Name is the program or the operation.
	Name string
	// Args are the program's arguments, or what the operation applies to.
	Args []string
	// Input is any other value that a model needs to answer the call.
	Input any
}

func (c Call) String() string { return strings.Join(append([]string{c.Name}, c.Args...), " ") }

// Interceptor stands between one simulated process and the outside.
type Interceptor interface {
	// Intercept returns the result of a call. It may obtain that from perform, which makes the real call.
	Intercept(ctx context.Context, call Call, perform func() (any, error)) (any, error)
}

var finder atomic.Pointer[func() Interceptor]

// Install sets the function that finds the calling goroutine's Interceptor, or nil. Only package outsidetest calls it.
func Install(find func() Interceptor) { finder.Store(&find) }

// Current returns the calling goroutine's Interceptor. It is always nil in a program. Code with process-wide state
// keys that state by the result, so that simulated processes do not share it.
func Current() Interceptor {
	if find := finder.Load(); find != nil {
		return (*find)()
	}
	return nil
}

// Do makes a call by running perform. Pass ctx only if its end interrupts perform, and context.Background otherwise:
// a test ends a hanging call when ctx ends.
func Do[T any](ctx context.Context, call Call, perform func() (T, error)) (T, error) {
	interceptor := Current()
	if interceptor == nil {
		return perform()
	}

	result, err := interceptor.Intercept(ctx, call, func() (any, error) { return perform() })
	if result == nil {
		var zero T
		return zero, err
	}
	return result.(T), err // a model that returns another type is a bug in the test
}

// Run is Do for a call without a result.
func Run(ctx context.Context, call Call, perform func() error) error {
	_, err := Do(ctx, call, func() (any, error) { return nil, perform() })
	return err
}

// Observe is Do for a Read that cannot be interrupted.
func Observe[T any](operation, object string, perform func() (T, error)) (T, error) {
	return Do(context.Background(), Call{Kind: Read, Name: operation, Args: []string{object}}, perform)
}

// Change is Run for a Write that cannot be interrupted.
func Change(operation, object string, perform func() error) error {
	return Run(context.Background(), Call{Kind: Write, Name: operation, Args: []string{object}}, perform)
}

// ReadFile is os.ReadFile, as the call "read".
func ReadFile(path string) ([]byte, error) {
	return Observe("read", path, func() ([]byte, error) { return os.ReadFile(path) })
}

// Readlink is os.Readlink, as the call "readlink".
func Readlink(path string) (string, error) {
	return Observe("readlink", path, func() (string, error) { return os.Readlink(path) })
}

// Stat is os.Stat, as the call "stat".
func Stat(path string) (fs.FileInfo, error) {
	return Observe("stat", path, func() (fs.FileInfo, error) { return os.Stat(path) })
}

// Remove is os.Remove, as the call "remove".
func Remove(path string) error {
	return Change("remove", path, func() error { return os.Remove(path) })
}

// Rename is os.Rename, as the call "rename".
func Rename(from, to string) error {
	call := Call{Kind: Write, Name: "rename", Args: []string{from, to}}
	return Run(context.Background(), call, func() error { return os.Rename(from, to) })
}
