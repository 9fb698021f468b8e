package member

import (
	"time"

	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/runstate"
)

// LeaseFile carries the lease to the guardian. See runstate.LeaseFile.
type LeaseFile interface {
	Write(content runstate.Lease) error
	Recreate() (bool, error)
	Close() error
}

// Stepper does for a simulation what Loop does after each step of its membership machine.
type Stepper struct {
	// Lease is the lease that Publish renews.
	Lease   *Lease
	lastKey changeKey
}

// NewStepper returns a stepper whose lease starts from the content that an earlier agent of this boot wrote.
func NewStepper(file LeaseFile, content runstate.Lease, now func() time.Duration) *Stepper {
	endPostponement(&content, now())
	return &Stepper{Lease: &Lease{now: now, file: file, content: content}}
}

// Publish renews the lease, and reports whether the snapshot has changed in a way that wakes other components.
func (s *Stepper) Publish(snapshot *state.Snapshot) (changed bool) {
	s.Lease.renew(&snapshot.Status)
	k := keyOf(snapshot)
	changed, s.lastKey = !k.equal(s.lastKey), k
	return changed
}

// QuorumLost tells the guardian that the agent stops everything itself.
func (s *Stepper) QuorumLost() { s.Lease.setStopping() }
