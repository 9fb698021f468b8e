package roll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	pollInterval = time.Second
	// maxListed limits the problems in one message.
	maxListed = 10
)

var (
	errInterrupted = errors.New("interrupted")
	errLockLost    = errors.New("another process has started, taken over or aborted the roll")
)

// permanentError is a failure that waiting does not fix.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// poll repeats try until it has found no problem for the time settle. An error counts as a problem unless it is permanent,
// because the API server may be moving, or down with its host. failed begins the message of a timeout.
func (r *roller) poll(ctx context.Context, failed string, settle time.Duration, try func() ([]string, error)) error {
	deadline := time.Now().Add(r.timeout)
	var goodSince time.Time
	var shown []string
	for {
		problems, err := try()
		if _, permanent := errors.AsType[permanentError](err); permanent {
			return err
		}
		if err != nil {
			problems = []string{err.Error()}
		}
		switch {
		case ctx.Err() != nil:
			return errInterrupted
		case len(problems) == 0:
			if goodSince.IsZero() {
				goodSince = time.Now()
			}
			if time.Since(goodSince) >= settle {
				return nil
			}
		case time.Now().After(deadline):
			return fmt.Errorf("%s after %s:%s", failed, r.timeout, indented(problems))
		default:
			goodSince = time.Time{}
			if !slices.Contains(shown, problems[0]) {
				r.log("  waiting: " + problems[0])
				shown = append(shown, problems[0])
			}
		}
		if tick.Sleep(ctx, pollInterval) != nil {
			return errInterrupted
		}
	}
}

// await polls the objects, and returns the last ones. They include the current node.
func (r *roller) await(ctx context.Context, failed string, settle time.Duration, check func(*snapshot.Objects) []string) (*snapshot.Objects, error) {
	var o *snapshot.Objects
	err := r.poll(ctx, failed, settle, func() (_ []string, err error) {
		if o, err = r.cluster.read(ctx); err != nil {
			return nil, err
		}
		if !r.holds(o.Cluster.Annotations[annotation]) {
			return nil, permanentError{errLockLost}
		}
		if t := r.record.Current; t != nil && o.Node(t.Node) == nil {
			r.record.Current = nil
			return nil, permanentError{fmt.Errorf("%s has left the cluster", t.Node)}
		}
		return check(o), nil
	})
	return o, err
}

func (r *roller) holds(stored string) bool { return heldBy(stored, r.record.Holder) }

func (r *roller) save(ctx context.Context) error { return r.store(ctx, r.record.encode(), r.holds) }

func (r *roller) store(ctx context.Context, value string, replaces func(string) bool) error {
	return r.poll(ctx, "the progress is not stored", 0, func() ([]string, error) { return nil, r.cluster.swap(ctx, value, replaces) })
}

func (r *roller) setAvailability(ctx context.Context, node string, to v1alpha1.Availability) error {
	return r.poll(ctx, fmt.Sprintf("%s is not set to %s", node, to), 0, func() ([]string, error) {
		// Each attempt first checks that this process still has the lock.
		if err := r.cluster.swap(ctx, r.record.encode(), r.holds); err != nil {
			return nil, err
		}
		return nil, r.cluster.setAvailability(ctx, node, to)
	})
}

// indented puts each problem on a new line.
func indented(problems []string) string {
	var text strings.Builder
	for _, problem := range problems[:min(len(problems), maxListed)] {
		text.WriteString("\n  " + printable.Line(problem))
	}
	if len(problems) > maxListed {
		fmt.Fprintf(&text, "\n  and %d more", len(problems)-maxListed)
	}
	return text.String()
}
