package member

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/runstate"
)

// Lease passes the node's right to run resources, which the loop renews with every datagram, to those that enforce it: the
// guardian through a file, the kernel through the address guard, and the monitor through MayAct.
type Lease struct {
	log  logr.Logger
	now  func() time.Duration
	file LeaseFile
	// actingUntil and actingGeneration are what mayAct looks at.
	actingUntil      atomic.Int64
	actingGeneration atomic.Uint64
	// renewed wakes the goroutine that talks to the kernel: it may take milliseconds, which the loop has not got.
	renewed chan struct{}
	until   atomic.Int64
	// lapses counts how often until has become 0, which that goroutine may be too slow to see. It is written after until.
	lapses atomic.Uint64

	mu      sync.Mutex
	content runstate.Lease
	// blackoutUntil identifies the blackout under way; 0 if there is none.
	blackoutUntil time.Duration
}

// OpenLease records this process in the lease file. It keeps everything else that an earlier agent of this boot wrote,
// except a postponed stop.
func OpenLease(runDir, bootID string, now func() time.Duration, log logr.Logger) (*Lease, error) {
	content, err := runstate.ReadLease(runDir)
	if err != nil && !errors.Is(err, runstate.ErrNoLease) {
		log.Error(err, "The lease file is corrupt; rewriting it")
	}
	if content.BootID != bootID {
		content = runstate.Lease{BootID: bootID}
	}
	endPostponement(&content, now())
	content.PID = os.Getpid()
	if content.StartTime, err = runstate.StartTime(content.PID); err != nil {
		return nil, err
	}
	file, err := runstate.OpenLease(runDir)
	if err != nil {
		return nil, err
	}
	l := &Lease{log: log, now: now, file: file, renewed: make(chan struct{}, 1), content: content}
	if err := file.Write(content); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return l, nil
}

// renew is called by the loop after each step.
func (l *Lease) renew(s *membership.Status) {
	l.record(s) // first: nothing may be thawed while the guardian still knows a postponed stop
	l.actingGeneration.Store(uint64(s.Self.Generation))
	l.actingUntil.Store(int64(s.ActingUntil))
	until := time.Duration(0)
	if s.Keeping {
		until = s.KeepingUntil
	}
	if l.until.Swap(int64(until)) != int64(until) {
		if until == 0 {
			l.lapses.Add(1)
		}
		l.wakeRenewals()
	}
}

func (l *Lease) wakeRenewals() {
	select {
	case l.renewed <- struct{}{}:
	default:
	}
}

// record tells the guardian when the stop begins.
func (l *Lease) record(s *membership.Status) {
	switch {
	case s.Suspended:
		// The addresses are silent, the stop waits for the end of a challenge (R8).
		l.write(func(c *runstate.Lease) { c.StopAt, c.Postponed = s.StopAt, false })
	case s.Blackout:
		// The agent freezes or stops everything by the usual deadline, and only then calls Postpone (O22).
		l.write(func(c *runstate.Lease) {
			c.StopAt, c.Stopping, l.blackoutUntil = max(c.StopAt, s.StopAt), c.Active, s.BlackoutUntil
		})
	case s.Keeping:
		// Without keeping the lease stays as it was: it has run out, and the guardian knows for which generation.
		l.write(func(c *runstate.Lease) {
			c.KeepingUntil, c.StopAt, c.Generation = s.KeepingUntil, s.KeepingUntil, s.Self.Generation
			c.Stopping, c.Postponed, l.blackoutUntil = false, false, 0
		})
	}
}

// Postpone moves the stop to the end of the blackout that lasts until the given time, unless that blackout is over. Every group must
// be frozen or stopped.
func (l *Lease) Postpone(until time.Duration) {
	l.write(func(c *runstate.Lease) {
		if l.blackoutUntil == until {
			c.StopAt, c.Postponed = until, true
		}
	})
}

// endPostponement makes a postponed stop begin now.
func endPostponement(c *runstate.Lease, now time.Duration) {
	if c.Postponed {
		c.StopAt, c.Postponed = min(c.StopAt, now), false
	}
}

func (l *Lease) write(change func(*runstate.Lease)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.content
	change(&l.content)
	if l.content == before {
		return
	}
	if err := l.file.Write(l.content); err != nil {
		l.log.Error(err, "Failed to write the lease file for the guardian")
	}
}

func (l *Lease) setSelfFence(d time.Duration) {
	l.write(func(c *runstate.Lease) { c.SelfFence = d })
}

// SetActive tells the guardian whether anything runs or may run. Set it before starting anything.
func (l *Lease) SetActive(active bool) {
	l.write(func(c *runstate.Lease) { c.Active = active })
}

// setStopping tells the guardian that the agent is stopping everything itself.
func (l *Lease) setStopping() {
	l.write(func(c *runstate.Lease) {
		endPostponement(c, l.now())
		c.Stopping, l.blackoutUntil = c.Active, 0
	})
}

// Generation returns the generation in the lease file: after a start, that of the previous agent.
func (l *Lease) Generation() model.Generation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.content.Generation
}

// KeepingUntil returns when the lease expires or expired, as a time since boot.
func (l *Lease) KeepingUntil() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.content.KeepingUntil
}

// StopBegins returns when the stop after the last lease begins, as a time since boot. The self-fence deadline counts from
// then.
func (l *Lease) StopBegins() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.content.StopBegins()
}

// SetClean tells the guardian about a new generation in which nothing runs yet.
func (l *Lease) SetClean(generation model.Generation) {
	l.write(func(c *runstate.Lease) { c.Generation, c.Active, c.Stopping = generation, false, false })
}

// Close tells the guardian that the agent exited on purpose. The lease still expires unless another agent renews it.
func (l *Lease) Close() error {
	l.write(func(c *runstate.Lease) { c.PID, c.StartTime = 0, 0 })
	return l.file.Close()
}

// Acting returns the generation that may act, and until when. The time is 0 if it may not.
func (l *Lease) Acting() (model.Generation, time.Duration) {
	return model.Generation(l.actingGeneration.Load()), time.Duration(l.actingUntil.Load())
}

// errNoQuorum says why nothing may be started (rule O8).
var errNoQuorum = errors.New("this node has no quorum at the moment")

// MayAct returns an error unless the generation may start things now (O8).
func (l *Lease) MayAct(generation model.Generation) error {
	switch {
	case model.Generation(l.actingGeneration.Load()) != generation:
		return fmt.Errorf("generation %d has ended: the node has lost quorum", generation)
	case int64(l.now()) >= l.actingUntil.Load():
		return errNoQuorum
	}
	return nil
}

// RenewAddresses renews the kernel's leases of guarded addresses until ctx ends; they then expire by themselves. It skips a
// renewal that would extend them by less than step.
func (l *Lease) RenewAddresses(ctx context.Context, guard addressguard.Guard, step func() time.Duration) {
	var last time.Duration
	var resumed uint64 // the number of lapses at the last successful Resume
	said := ""
	report := func(err error, message string) {
		if err != nil && err.Error() != said {
			l.log.Error(err, message)
		}
		said = fmt.Sprint(err)
	}
	silent := true
	for {
		select {
		case <-ctx.Done():
			return
		case <-l.renewed:
		}
		lapses := l.lapses.Load() // first, so that until is at least as new
		until := time.Duration(l.until.Load())
		switch {
		case until == 0 && silent:
		case until == 0:
			last, silent = 0, true
			if err := guard.Silence(); err != nil {
				l.log.Error(err, "Failed to drop the traffic of virtual IPs; the kernel drops it when their lease expires")
			}
		case last == 0 || lapses != resumed:
			silent = false // even a failed Resume may have let addresses pass
			err := guard.Resume(until)
			if err == nil {
				last, resumed = until, lapses
			}
			report(err, "Failed to start the leases of virtual IPs; retrying")
		case until < last || until-last >= step(): // a lease may also become shorter, when a record asks for more grants
			last = until
			err := guard.Renew(until)
			report(err, "Failed to renew the leases of virtual IPs")
			if errors.Is(err, addressguard.ErrSilent) {
				// The renewal was late, so resume as after any other lapse (O22). The next round reads the node's lease
				// again, and no other node can take an address before that lease has expired.
				last = 0
				l.wakeRenewals()
			}
		}
	}
}

// Restore recreates a deleted lease file, and reports whether it did.
func (l *Lease) Restore() (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	recreated, err := l.file.Recreate()
	if recreated {
		err = errors.Join(err, l.file.Write(l.content))
	}
	return recreated, err
}
