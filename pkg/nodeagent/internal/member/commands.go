package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/quorum"
)

// ErrNotEnrolled is returned by commands that need a membership machine before the node has one.
var ErrNotEnrolled = errors.New("the node is not enrolled yet")

// do runs a command on the loop and returns its error; it fails when ctx ends first.
func (l *Loop) do(ctx context.Context, command func() error) error {
	result := make(chan error, 1)
	select {
	case l.commands <- func() { result <- command() }:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Reconfigure applies changed settings of the same node.
func (l *Loop) Reconfigure(ctx context.Context, s *state.Settings) error {
	return l.do(ctx, func() error { return l.configure(s, nil, nil) })
}

// Begin is Start for a node that enrols while the loop is running.
func (l *Loop) Begin(ctx context.Context, s *state.Settings, seed membership.Persistent) error {
	return l.do(ctx, func() error {
		_, err := l.Start(s, seed)
		return err
	})
}

// SetReady declares that nothing is left of earlier generations (O3). It fails if quorum was lost meanwhile.
func (l *Loop) SetReady(ctx context.Context, generation model.Generation) error {
	return l.do(ctx, func() error {
		if l.machine == nil || l.machine.Status(l.cfg.Now()).Self.Generation != generation {
			return fmt.Errorf("generation %d has ended", generation)
		}
		l.machine.SetReady(true, l.cfg.Now())
		return nil
	})
}

// Abandon ends the blackout that would last until the given time, and with it the generation (R14).
func (l *Loop) Abandon(ctx context.Context, until time.Duration) error {
	return l.do(ctx, func() error {
		if l.machine != nil && l.machine.Status(l.cfg.Now()).BlackoutUntil == until {
			l.machine.Abandon(l.cfg.Now())
		}
		return nil
	})
}

// SetReachesAPI sets whether heartbeats announce that this node reaches the API server.
func (l *Loop) SetReachesAPI(ctx context.Context, reaches bool) error {
	return l.do(ctx, func() error {
		l.reachesAPI = &reaches
		if l.machine != nil {
			l.machine.SetReachesAPI(reaches, l.cfg.Now())
		}
		return nil
	})
}

// SetPending sets whether heartbeats announce that this node uses its journal. When it returns nil, the flag is stored for
// the next agent and on its way to the peers.
func (l *Loop) SetPending(ctx context.Context, pending bool) error {
	err := l.do(ctx, func() error {
		l.InitPending(pending)
		return nil
	})
	if err != nil {
		return err
	}
	return l.do(ctx, func() error { // the loop has made a step between the two
		if l.trouble != "" {
			return errors.New(l.trouble)
		}
		return nil
	})
}

// InitPending is SetPending for use before Run, or on the loop itself.
func (l *Loop) InitPending(pending bool) {
	l.pending = &pending
	if l.machine != nil {
		l.machine.SetPending(pending, l.cfg.Now())
	}
}

// SetServes sets whether this host can serve clients (R8i).
func (l *Loop) SetServes(ctx context.Context, serves bool) error {
	return l.do(ctx, func() error {
		if l.machine != nil {
			l.machine.SetServes(serves, l.cfg.Now())
		}
		return nil
	})
}

// SetState announces a newer version of the cluster state to save on the witness.
func (l *Loop) SetState(ctx context.Context, version uint64) error {
	return l.do(ctx, func() error {
		if l.machine != nil {
			l.machine.SetState(version, l.cfg.Now())
		}
		return nil
	})
}

// Force forces quorum on this node at an operator's request (A40, A42).
func (l *Loop) Force(ctx context.Context) error {
	return l.doDurably(ctx, func() error {
		if l.machine == nil {
			return ErrNotEnrolled
		}
		return l.machine.Force(l.cfg.Now())
	})
}

// Prevent keeps this node from forming a quorum, or allows it again (A41).
func (l *Loop) Prevent(ctx context.Context, prevent bool) error {
	return l.doDurably(ctx, func() error {
		if l.machine == nil {
			return ErrNotEnrolled
		}
		l.machine.Prevent(prevent, l.cfg.Now())
		return nil
	})
}

// Form performs the first formation of the cluster (R11).
func (l *Loop) Form(ctx context.Context, members []model.NodeID) error {
	return l.do(ctx, func() error {
		if l.machine == nil {
			return ErrNotEnrolled
		}
		return l.machine.Form(*quorum.NewRecord(1, 0, members), l.cfg.Now())
	})
}

// Reset discards the node's membership, except for the counters in seed, after its Node was recreated with another id. No
// resource may be running.
func (l *Loop) Reset(ctx context.Context, seed membership.Persistent) error {
	return l.do(ctx, func() error {
		if !l.awaitWrite() {
			return errors.New("a write to the state directory is still pending")
		}
		l.transport.Close()
		l.machine, l.settings = nil, nil
		return l.cfg.Files.ForgetMembership(&seed)
	})
}

// Leave hands over the node's vote and leaves the view. No resource may be running.
func (l *Loop) Leave(ctx context.Context) error {
	return l.do(ctx, func() error {
		if l.machine != nil {
			l.machine.Leave(l.cfg.Now())
		}
		return nil
	})
}

// Status asks the loop for the machine's current status and settings. Unlike Snapshot, it is never out of date.
func (l *Loop) Status(ctx context.Context) (*membership.Status, *state.Settings, error) {
	var status membership.Status
	var settings *state.Settings
	err := l.do(ctx, func() error {
		if l.machine == nil {
			return ErrNotEnrolled
		}
		status, settings = l.machine.Status(l.cfg.Now()), l.settings
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	return &status, settings, nil
}
