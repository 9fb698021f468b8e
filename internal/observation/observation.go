// Package observation gives a health check its third result. A check that could not look at its resource has found
// neither health nor a failure, and so must not stop the resource or report it as online.
package observation

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

// retry is the pause between two attempts of Await.
const retry = 250 * time.Millisecond

type unknownError struct{ error }

func (e unknownError) Unwrap() error { return e.error }

// Unknown marks the error that has kept a check from observing its resource. The message stays the same.
func Unknown(cause error) error { return unknownError{cause} }

// IsUnknown reports whether a check has ended without an observation.
func IsUnknown(err error) bool { return errors.As(err, new(unknownError)) }

// Failure returns a check's error if it is an observed failure, and otherwise nil. It suits the periodic checks of a
// running resource, where nil changes nothing.
func Failure(err error) error {
	if IsUnknown(err) {
		return nil
	}
	return err
}

// Await repeats a check until it has made an observation, or ctx ends. It suits an adoption, where an error stops the
// resource and nil reports it as online, so that neither may be guessed.
func Await(ctx context.Context, check func() error) error {
	for {
		err := check()
		if !IsUnknown(err) || tick.Sleep(ctx, retry) != nil {
			return err
		}
	}
}
