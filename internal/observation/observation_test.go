package observation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAnObservedFailureCounts(t *testing.T) {
	unknown := fmt.Errorf("checking: %w", Unknown(io.EOF))
	if Failure(unknown) != nil || !errors.Is(unknown, io.EOF) || unknown.Error() != "checking: EOF" {
		t.Errorf("%q counts as a failure, or has lost its cause", unknown)
	}
	if Failure(io.EOF) == nil {
		t.Error("an observed failure was dropped")
	}
}

func TestAwaitNeverGuesses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, truth := range []error{nil, io.ErrClosedPipe} {
			readable := time.Now().Add(time.Minute)
			check := func() error {
				if time.Now().Before(readable) {
					return Unknown(io.EOF)
				}
				return truth
			}

			short, cancel := context.WithTimeout(t.Context(), time.Second)
			if err := Await(short, check); !IsUnknown(err) {
				t.Errorf("without an observation, Await returned %v", err)
			}
			cancel()
			if err := Await(t.Context(), check); !errors.Is(err, truth) {
				t.Errorf("Await returned %v, want %v", err, truth)
			}
		}
	})
}
