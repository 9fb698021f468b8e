package durable

import (
	"context"
	"errors"
	"os"
)

// The CLI for Windows links packages that lock files on cluster hosts, but never calls those functions.

// LockDir is not available on Windows.
func LockDir(context.Context, string) (unlock func(), err error) { return nil, errors.ErrUnsupported }

// LockOpen is not available on Windows.
func LockOpen(context.Context, *os.File) error { return errors.ErrUnsupported }
