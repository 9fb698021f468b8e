//go:build !linux

package cli

import (
	"context"
	"errors"
)

// AskAgent fails, because agents run only on Linux.
func AskAgent[Reply, Request any](context.Context, string, Request) (*Reply, error) {
	return nil, errors.ErrUnsupported
}

// FinalRefusal is true for every error of AskAgent.
func FinalRefusal(error) bool { return true }
