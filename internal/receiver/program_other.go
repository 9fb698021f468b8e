//go:build !linux

package receiver

import (
	"context"
	"errors"
)

// The CLI imports this package on every system, but only the cluster's hosts run programs.
var errNeedsLinux = errors.New("a program receiver runs only on Linux")

func checkProgram(string) error { return errNeedsLinux }

func (*Target) run(context.Context, *Message) error { return errNeedsLinux }
