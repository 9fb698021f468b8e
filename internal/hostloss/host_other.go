//go:build !linux

package hostloss

import (
	"context"
	"errors"
	"io"
)

// call fails, because agents run only on Linux.
func (*Host) call(context.Context, string, any, any) error { return errors.ErrUnsupported }

func runProgram(context.Context, io.Writer, string, ...string) error { return errors.ErrUnsupported }
