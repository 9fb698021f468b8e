package proc

import (
	"context"
	"errors"
)

// ErrDetached is the cause with which an exiting agent cancels its operations. It is not a timeout: the operation returns at
// once and leaves its processes running, because the next agent continues to wait for them.
var ErrDetached = errors.New("the agent is exiting")

// Detached reports whether ctx was cancelled with ErrDetached.
func Detached(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrDetached) }
