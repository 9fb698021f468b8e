package monitor

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// providerTimeout is how long the report of a failure waits for the check of one disk or address.
const providerTimeout = 2 * time.Second

// checkProviders checks the disks and addresses that a failed application depends on, before its failure is reported.
// Otherwise an application could spend all its restarts between two polls of a dead disk. A provider that fails or is paused
// reports that itself, and the machine then does not count the application's failure.
func (g *group) checkProviders(ctx context.Context, uid string, failure error) {
	var denied *deniedError
	if failure == nil || errors.As(failure, &denied) || resourcetype.PreconditionOf(failure) != "" {
		return
	}
	for _, c := range g.providers(uid) {
		c.requestCheck(ctx)
	}
}

// providers returns the checkers of the online disks and addresses that an application depends on, directly or not.
// Disks and addresses have none: their own failures, such as a lost reservation, must not wait.
func (g *group) providers(uid string) []*checker {
	g.mu.Lock()
	defer g.mu.Unlock()
	var found []*checker
	for i, queue := 0, []string{uid}; i < len(queue); i++ {
		r := g.resources[queue[i]]
		switch {
		case r == nil:
		case g.monitor.opts.Types.Kind(r.record.Type) == resourcetype.KindProcess:
			for _, next := range r.record.DependsOn {
				if !slices.Contains(queue, next) {
					queue = append(queue, next)
				}
			}
		case i > 0 && r.unwatch != nil:
			found = append(found, r.checker)
		}
	}
	return found
}

// requestCheck has the checker's goroutine run a check, and waits for its end up to providerTimeout.
func (c *checker) requestCheck(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
	defer cancel()
	if c.isDisk() {
		defer c.group.pauseAfter(suspectAfter, c.uid, c.serial)()
	}
	request, passed := c.recheck, make(chan struct{})
	for {
		select {
		case request <- passed:
			request = nil
		case <-passed:
			return
		case <-c.ended:
			return
		case <-ctx.Done():
			return
		}
	}
}

// checkNow serves requestCheck. Only a write shows that a disk works; for an address the cheap check is enough.
func (c *checker) checkNow(ctx context.Context, passed chan<- struct{}) (ok bool) {
	if c.isDisk() {
		ok = c.check(ctx, "IsAlive", c.isAlive)
	} else {
		ok = c.looks(ctx) && (c.isolated == nil || c.network(ctx))
	}
	if ok {
		close(passed)
	}
	return ok
}

// repeatsUnmet reports whether a retry failed exactly as the one before, which needs no log line. The group is locked.
func (g *group) repeatsUnmet(result lifecycle.Result) bool {
	r := g.resources[result.UID]
	if r == nil {
		return false
	}
	saved := &r.record.Machine
	retry := saved.Unmet != "" || saved.Unavailable || saved.Retrying
	return retry && saved.FailMessage == result.Err
}
