package await

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

const (
	// PollInterval is the minimum time between polls.
	PollInterval = 200 * time.Millisecond
	// gracePeriod is how long the manager gets to process a change before a refusal is believed.
	gracePeriod = 3 * time.Second
	// pollBackoff is the ratio of the pause to the duration of a poll. It limits the load on a large cluster.
	pollBackoff = 4
	// maxPause bounds that pause, because a poll is also slow when the API server moves to another host.
	maxPause = 2 * time.Second
	// CleanupTimeout bounds the requests that follow an unsuccessful wait.
	CleanupTimeout = 5 * time.Second
)

// Status is the progress of one object that a command waits for.
type Status struct {
	// Name identifies the object. It is printed before Text unless Text starts with it.
	Name, Text string
	// Done means that the object is in the requested state. Final means that waiting longer will not get it there.
	Done, Final bool
	// Tentative means that the manager may not have seen the change yet. The status counts only after gracePeriod.
	Tentative bool
	// stale says that the status is out of date, so the outcome is unknown.
	stale bool
}

func (s *Status) String() string {
	if strings.HasPrefix(s.Text, s.Name) {
		return s.Text
	}
	return s.Name + ": " + s.Text
}

// Waiter polls a set of objects and prints each change until all are done.
type Waiter struct {
	Timeout time.Duration
	Out     io.Writer
	Poll    func(context.Context) ([]Status, error)

	// gaveUp means that the wait ended before the timeout because no progress was possible.
	gaveUp bool
	// stale says that the last look found the status out of date.
	stale bool
}

// Wait returns the statuses that are not done when the timeout expires or no progress is possible.
// Failed polls are ignored, because the API server may be unavailable for a while.
func (a *Waiter) Wait(ctx context.Context) (missing []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	began, shown := time.Now(), map[string]string{}
	missing = []string{"the API server did not respond"}
	for {
		looked := time.Now()
		if list, err := a.Poll(ctx); err == nil {
			if missing, a.gaveUp, err = a.print(list, shown, time.Since(began)); err != nil || a.gaveUp {
				return missing, err
			}
		}
		if tick.Sleep(ctx, min(maxPause, max(PollInterval, pollBackoff*time.Since(looked)))) != nil {
			return missing, nil
		}
	}
}

// print tells what has changed, and says whether there is anything left to wait for.
func (a *Waiter) print(list []Status, shown map[string]string, after time.Duration) (missing []string, over bool, err error) {
	over, a.stale = true, slices.ContainsFunc(list, func(s Status) bool { return s.stale })
	for _, s := range list {
		if text := s.String(); shown[s.Name] != text && (!s.Tentative || after > gracePeriod) {
			if _, err := fmt.Fprintf(a.Out, "%6.1fs  %s\n", after.Seconds(), text); err != nil {
				return nil, true, err
			}
			shown[s.Name] = text
		}
		if !s.Done {
			missing = append(missing, s.String())
			over = over && s.Final && (!s.Tentative || after > gracePeriod)
		}
	}
	return missing, over, nil
}

// Failure builds the error for an unsuccessful Wait. failed starts the message, such as "node-a is not empty".
func (a *Waiter) Failure(ctx context.Context, failed string, missing []string) error {
	when := " within " + a.Timeout.String()
	switch {
	case a.stale:
		failed, when = "the request is stored, but its outcome is unknown", ""
	case ctx.Err() != nil:
		when = " yet; the command was interrupted, but the request remains in effect"
	case a.gaveUp:
		when = ", and waiting will not help"
	}
	return fmt.Errorf("%s%s:\n  %s", failed, when, strings.Join(slices.Compact(missing), "\n  "))
}
