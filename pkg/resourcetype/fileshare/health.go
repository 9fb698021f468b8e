package fileshare

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

const (
	// probeTimeout is how long a busy server may take to answer a health check.
	probeTimeout = timing.ShareProbeTimeout
	// maxSkipped is how many subdirectories that are not shared a status message names.
	maxSkipped = 3
)

// serving returns the share as the running server has it.
func (s *share) serving(st *state) (*backend.Share, error) {
	if err := st.running(); err != nil {
		return nil, err
	}
	own := st.Served.served(s.inst.Resource.UID)
	if own == nil || st.member(s.inst.Resource.UID) == nil {
		return nil, fmt.Errorf("the group's %s server has restarted without this share", s.spec.Protocol)
	}
	return own, nil
}

func (s *share) probe(ctx context.Context, st *state, own *backend.Share) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if err := s.backend.Probe(ctx, s.server(st, st.Served), own); err != nil {
		return fmt.Errorf("checking the %s server: %w", s.spec.Protocol, err)
	}
	return nil
}

func (s *share) looksAlive(ctx context.Context) error {
	if err := outlog.Bound(s.logPath); err != nil {
		s.inst.Log.Info("Failed to truncate the file server's log", "reason", err.Error())
	}
	st, err := s.load()
	if err == nil {
		_, err = s.serving(st)
	}
	if err != nil {
		return err // IsAlive follows, and allows for a change in progress
	}
	return s.probe(ctx, st, nil)
}

func (s *share) isAlive(ctx context.Context) error {
	var failure error
	var checked []process
	return s.settled(ctx, func(st *state) error {
		own, err := s.serving(st)
		if err != nil {
			return err
		}
		if errors.Is(failure, context.DeadlineExceeded) && len(checked) > 0 && checked[0] == st.Processes[0] {
			return failure // the same server hangs: another wait would only hold the lock
		}
		checked = st.Processes
		if failure = st.member(own.Resource.UID).unchanged(); failure == nil {
			failure = s.probe(ctx, st, own)
		}
		return failure
	})
}

// awaitFailure returns when the server has ended, and has not been restarted with this share.
func (s *share) awaitFailure(ctx context.Context) error {
	for {
		var processes []process
		err := s.settled(ctx, func(st *state) error {
			_, err := s.serving(st)
			processes = st.essential()
			return err
		})
		if err != nil {
			return err
		}
		running, end := context.WithCancelCause(ctx)
		for _, p := range processes {
			p.follow(running, end)
		}
		<-running.Done()
		end(nil)
		if !errors.Is(context.Cause(running), errExited) {
			if err := tick.Sleep(ctx, time.Second); err != nil {
				return err
			}
		}
	}
}

// update changes this share's membership with edit, and has the server take over the result.
func (s *share) update(ctx context.Context, edit func(*state, *member) error) error {
	return s.locked(ctx, func(st *state) error {
		if _, err := s.serving(st); err != nil {
			return err
		}
		if err := errors.Join(ctx.Err(), s.inst.MayStart()); err != nil {
			return err
		}
		own := st.member(s.inst.Resource.UID)
		before := *own
		if err := edit(st, own); err != nil {
			return err
		}
		if !st.Dirty && sameJSON(before, *own) && sameJSON(s.wanted(st), st.Served) {
			return nil
		}
		return s.apply(ctx, st)
	})
}

func (s *share) maintain(ctx context.Context) error {
	recordErr := s.locked(ctx, s.record) // an older agent may have started the share, or the disk may have been full
	err := s.update(ctx, func(st *state, own *member) error {
		before := *own
		own.Spec, own.Addresses = *s.spec, s.inst.Addresses
		changed := !sameJSON(before, *own)
		if err := own.rescan(); err != nil || !changed {
			return err
		}
		return s.prepare(ctx, st, false)
	})
	if err != nil {
		return fmt.Errorf("the share keeps its previous settings: %w", err)
	}
	st, err := s.load()
	if err != nil {
		return err
	}
	own, err := s.serving(st)
	if err != nil {
		return err
	}
	_, skipped := resolve(st.Members, s.backend.Traits())
	maintain := func() error {
		return s.withState(st, st.Served, func(srv *backend.Server) error { return s.backend.Maintain(ctx, srv, own, s.inst) })
	}
	if err = maintain(); errors.Is(err, backend.ErrOutdated) {
		if err = s.update(ctx, func(st *state, _ *member) error { st.Dirty = true; return nil }); err == nil {
			err = maintain()
		}
	}
	return errors.Join(err, recordErr, describeSkipped(skipped[own.Resource.UID]))
}

func describeSkipped(reasons []string) error {
	if len(reasons) == 0 {
		return nil
	}
	return fmt.Errorf("subdirectories that are not shared (%d): %s", len(reasons), strings.Join(reasons[:min(len(reasons), maxSkipped)], "; "))
}
