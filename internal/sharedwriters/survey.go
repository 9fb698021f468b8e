// Package sharedwriters fences the lost writers of a disk that several nodes write, and lists the others.
// docs/design/shared-writers.md specifies the protocol.
package sharedwriters

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// maxPreempts bounds one survey. A cluster has at most 64 nodes.
const maxPreempts = 128

// Answer is what a node says about one of its keys.
type Answer string

// The answers.
const (
	InUse      Answer = "InUse"
	Preempting Answer = "Preempting"
	Retired    Answer = "Retired"
)

// Cluster is the other nodes.
type Cluster interface {
	// Members returns the names of the nodes in the view.
	Members() map[model.NodeID]string
	// Ask asks each key's node about it, and returns the answers that came in time.
	Ask(ctx context.Context, keys []reservation.Key) map[reservation.Key]Answer
}

// Writer is a registration that may write.
type Writer struct {
	ID   reservation.Key `json:"id"`
	Node string          `json:"node"`
}

// Member is this node's writer on one disk.
type Member struct {
	Key     reservation.Key
	Cluster Cluster
	// WithDevice calls a function with the disk, which nothing else on this host uses for commands meanwhile.
	WithDevice func(func(reservation.Device) error) error
	// MayAct is the lease check (O8).
	MayAct func() error
	// Preempted is called for each key that this node has removed.
	Preempted func(reservation.Key)

	// preempting is set from before a preempt until the next read succeeds.
	preempting atomic.Bool
}

// Answer is the answer about the member's own key.
func (m *Member) Answer() Answer {
	if m.preempting.Load() && enforced(ruleSettled) {
		return Preempting
	}
	return InUse
}

// Survey preempts lost writers and returns the others. A writer that had joined before the call and is not returned can no longer
// write (S13). After an error, the caller may try again.
func (m *Member) Survey(ctx context.Context) ([]Writer, error) {
	var victim reservation.Key
	for range maxPreempts {
		keys, err := m.preemptAndRead(ctx, victim)
		if err != nil {
			return nil, err
		}
		// The view is taken after the read, so that it includes a node that has just joined.
		members := m.Cluster.Members()
		lost := func(k reservation.Key) bool {
			ownOldKey := k.Node() == m.Key.Node() && k != m.Key
			return ownOldKey || members[k.Node()] == ""
		}
		if lost(m.Key) {
			return nil, errors.New("this node has no quorum")
		}
		if !enforced(rulePreemptFirst) {
			keys = slices.DeleteFunc(keys, lost)
		}
		if victim = first(keys, lost); victim != 0 {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(keys), func(k reservation.Key) bool { return k == m.Key })
		answers := m.Cluster.Ask(ctx, others)
		if victim = first(others, func(k reservation.Key) bool { return answers[k] == Retired }); victim != 0 {
			continue
		}
		if k := first(others, func(k reservation.Key) bool { return answers[k] != InUse }); k != 0 {
			return nil, fmt.Errorf("the agent of %s has not confirmed its writer: check the agent, and TCP on the heartbeat port", members[k.Node()])
		}
		writers := make([]Writer, len(keys))
		for i, k := range keys {
			writers[i] = Writer{ID: k, Node: members[k.Node()]}
		}
		return writers, nil
	}
	return nil, reservation.ErrContended
}

// preemptAndRead removes the victim, unless it is 0, and returns the remaining keys.
func (m *Member) preemptAndRead(ctx context.Context, victim reservation.Key) (keys []reservation.Key, err error) {
	// A command that was abandoned could still be running when the next read ends the flag preempting.
	uninterrupted := context.WithoutCancel(ctx)
	err = m.WithDevice(func(dev reservation.Device) (err error) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if victim != 0 {
			if err := m.preempt(uninterrupted, dev, victim); err != nil {
				return err
			}
		}
		if keys, err = reservation.Writers(uninterrupted, dev, m.Key); err == nil {
			m.preempting.Store(false)
		}
		return err
	})
	return keys, err
}

func (m *Member) preempt(ctx context.Context, dev reservation.Device, victim reservation.Key) error {
	if err := m.MayAct(); err != nil {
		return err
	}
	m.preempting.Store(true)
	switch err := dev.PreemptAbort(ctx, m.Key, victim); {
	case err == nil:
		m.Preempted(victim)
	case errors.Is(err, reservation.ErrConflict), errors.Is(err, reservation.ErrAttention):
		// Another member was faster. The next read shows the outcome.
	default:
		return fmt.Errorf("preempting the writer %s: %w", victim, err)
	}
	return nil
}

// first returns the first key that matches, or 0.
func first(keys []reservation.Key, match func(reservation.Key) bool) reservation.Key {
	if i := slices.IndexFunc(keys, match); i >= 0 {
		return keys[i]
	}
	return 0
}
