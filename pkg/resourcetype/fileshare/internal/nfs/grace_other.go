//go:build !amd64

package nfs

import (
	"errors"
	"runtime"
)

func expireWait(int, uint64) error { return errors.New("this is not supported on " + runtime.GOARCH) }
