// Package sharedwriters fences the lost writers of a disk that several nodes write, and lists the others.
// docs/design/shared-writers.md specifies the protocol.
package sharedwriters

import (
	"context"
	"errors"
	"fmt"
	"slices"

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
	// Unfinished records each preempt before it is sent.
	Unfinished Unfinished
}

// Answer is the answer about the member's own key.
func (m *Member) Answer() Answer {
	victims, err := m.unfinished()
	if (err != nil || len(victims) > 0) && enforced(ruleSettled) {
		return Preempting
	}
	return InUse
}

// unfinished returns the victims on this member's disk.
func (m *Member) unfinished() ([]reservation.Key, error) {
	victims, err := m.Unfinished.List()
	return slices.DeleteFunc(victims, func(k reservation.Key) bool { return k.Cluster() != m.Key.Cluster() }), err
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
	// An abandoned preempt would cost a reset of the disk.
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
		keys, err = m.finishAndRead(uninterrupted, dev)
		return err
	})
	return keys, err
}

// finishAndRead returns the keys once all preempts of this host have ended (O52).
func (m *Member) finishAndRead(ctx context.Context, dev reservation.Device) ([]reservation.Key, error) {
	for range maxPreempts {
		keys, err := reservation.Writers(ctx, dev, m.Key)
		if err != nil {
			return nil, err
		}
		victims, err := m.unfinished()
		if err != nil || len(victims) == 0 {
			return keys, err
		}
		if slices.Contains(keys, victims[0]) {
			// The command may still be on its way, and a reset would not stop it. Without the key it has no effect.
			err = m.preempt(ctx, dev, victims[0])
		} else {
			err = m.abortWrites(ctx, dev, victims[0], keys)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, reservation.ErrContended
}

// preempt leaves the victim in Unfinished unless the disk's answer shows that no preempt of this host still runs.
func (m *Member) preempt(ctx context.Context, dev reservation.Device, victim reservation.Key) error {
	earlier, err := m.unfinished()
	if err := errors.Join(err, m.MayAct()); err != nil {
		return err
	}
	if err := m.Unfinished.Add(victim); err != nil {
		return fmt.Errorf("recording the preempt of the writer %s: %w", victim, err)
	}
	switch err := dev.PreemptAbort(ctx, m.Key, victim); {
	case err == nil:
		m.Preempted(victim)
		return m.Unfinished.Remove(victim)
	case reservation.Refused(err) && !slices.Contains(earlier, victim): // another member was faster
		return m.Unfinished.Remove(victim)
	case errors.Is(err, reservation.ErrConflict), errors.Is(err, reservation.ErrAttention):
		return nil
	default:
		return fmt.Errorf("preempting the writer %s: %w", victim, err)
	}
}

// abortWrites ends the writes of a victim whose key is gone. No preempt can name them any more, so it takes a reset.
func (m *Member) abortWrites(ctx context.Context, dev reservation.Device, victim reservation.Key, keys []reservation.Key) error {
	// A node registers again only after its former writer's processes have exited, and so after their I/O (O50).
	replaced := slices.ContainsFunc(keys, func(k reservation.Key) bool { return k.Node() == victim.Node() })
	if err := m.MayAct(); err != nil {
		return err
	}
	var err error
	if enforced(ruleReset) {
		err = dev.LUNReset(ctx)
	}
	if err == nil || errors.Is(err, reservation.ErrUnsupported) && replaced {
		return m.Unfinished.Remove(victim)
	}
	return fmt.Errorf("the preempt of the writer %s may not have ended, and the disk was not reset: %w; "+
		"start the member on node %d again, or remove %s once the array has no commands of that host",
		victim, err, victim.Node(), m.Unfinished.Path(victim))
}

// first returns the first key that matches, or 0.
func first(keys []reservation.Key, match func(reservation.Key) bool) reservation.Key {
	if i := slices.IndexFunc(keys, match); i >= 0 {
		return keys[i]
	}
	return 0
}
