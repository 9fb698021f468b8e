package apiservers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// ErrNoAnswer is part of Check's error if the probe's time ran out. The server may only be slow.
var ErrNoAnswer = errors.New("no answer in time")

// Probe is Check with a fixed limit of ProbeTimeout.
func (s *Servers) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ProbeTimeout)
	defer cancel()
	return s.Check(ctx, ProbeTimeout)
}

// Check asks the server in use for /readyz, and the others too if it has not answered after a short while. If it is not ready within
// Timeout(usual), the first other server that is ready replaces it. The error says why none is. After repeated timeouts, Check
// waits for up to MaxTimeout.
func (s *Servers) Check(ctx context.Context, usual time.Duration) error {
	timeout := s.Timeout(usual)
	ctx, cancel := context.WithTimeout(ctx, s.pace.probeLimit(timeout))
	defer cancel()
	ready, err := s.firstReady(ctx, timeout)
	timedOut := err != nil && ctx.Err() != nil
	s.pace.probed(timedOut)
	if timedOut {
		return fmt.Errorf("%w: %w", ErrNoAnswer, err)
	}
	if err == nil {
		s.pace.answeredAfter(ready.latency)
	}
	return err
}

type answer struct {
	from    *server
	err     error
	latency time.Duration
}

func (s *server) ask(ctx context.Context, answers chan<- answer) {
	began := time.Now()
	err := s.probe(ctx)
	answers <- answer{s, err, time.Since(began)}
}

// firstReady prefers the server in use until timeout has passed, and switches to the server whose answer it returns.
func (s *Servers) firstReady(ctx context.Context, timeout time.Duration) (answer, error) {
	one := s.using()
	unasked := s.after(one)
	total := len(unasked) + 1
	answers := make(chan answer, total)
	go one.ask(ctx, answers)
	hedged, overdue := time.After(max(hedge, timeout/headroom)), time.After(timeout)
	var failures []error
	var spare answer // of the first other server that is ready
	var leave error  // why the server in use is no longer preferred
	for len(failures) < total {
		select {
		case <-hedged:
		case <-overdue:
			leave = cmp.Or(leave, ErrNoAnswer)
		case a := <-answers:
			switch {
			case a.err == nil && a.from == one:
				return a, nil
			case a.err == nil:
				spare = cmp.Or(spare, a)
			case a.from == one:
				leave = a.err
				failures = slices.Insert(failures, 0, a.err)
			default:
				failures = append(failures, a.err)
			}
		}
		if leave != nil && spare.from != nil {
			s.abandon(one, spare.from, leave)
			return spare, nil
		}
		for _, other := range unasked {
			go other.ask(ctx, answers)
		}
		unasked = nil
	}
	return answer{}, errors.Join(failures...)
}
