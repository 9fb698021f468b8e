package fileshare

import (
	"cmp"
	"context"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

const (
	// withdrawTimeout is how long Terminate lets the server remove one share before it kills the server.
	withdrawTimeout = 8 * time.Second
	// tidyTimeout is how long Terminate waits for the lock in order to delete the state of a server that it has killed.
	tidyTimeout = 100 * time.Millisecond
)

// offline leaves the server together with the peers. When a group moves, the server thus stops with all its shares in place, and
// no client is told that its share is gone (O36).
func (s *share) offline(ctx context.Context) error {
	s.timeout = cmp.Or(s.inst.PendingTimeout, s.timeout)
	ctx, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	s.inst.GoesOn(ctx, "waiting for the group's %s server", s.spec.Protocol)
	began := time.Now()
	for {
		waiting := false
		err := s.locked(ctx, func(st *state) error {
			own := st.member(s.inst.Resource.UID)
			limit := s.backend.Traits().Gather
			if !s.othersStay(st) {
				limit = min(s.timeout, changeTimeout) // the group is stopping, and has to wait for the other shares anyway
			}
			waiting = own != nil && st.running() == nil && time.Since(began) < limit &&
				slices.ContainsFunc(st.Members, func(m member) bool { return !m.Leaving && slices.Contains(s.inst.Peers, m.Resource.UID) })
			switch {
			case !waiting:
				return s.withdraw(ctx, st)
			case own.Leaving:
				return nil
			}
			own.Leaving = true
			return s.save(st)
		})
		if err == nil && waiting {
			err = tick.Sleep(ctx, poll)
		}
		if err != nil || !waiting {
			return err
		}
	}
}

// withdraw removes this share and those that wait to leave with it.
func (s *share) withdraw(ctx context.Context, st *state) error {
	if s.absent(st) {
		return nil
	}
	st.Members = slices.DeleteFunc(st.Members, func(m member) bool { return m.Leaving || m.Resource.UID == s.inst.Resource.UID })
	switch {
	case len(st.Members) == 0 || st.Started && st.running() != nil:
		s.askToStop(ctx, st)
		return s.reset(ctx, st)
	case st.Started:
		return s.apply(ctx, st)
	}
	return s.save(st)
}

// absent reports whether the server belongs to other shares and certainly does not serve this one.
func (s *share) absent(st *state) bool {
	return len(st.Members) > 0 && st.member(s.inst.Resource.UID) == nil && !st.Dirty
}

// terminate spares the server only for the sake of shares that stay online.
func (s *share) terminate(ctx context.Context) error {
	// The guardian and the clean-up, which save nothing, end all resources of a group.
	reaping := s.inst.SaveData == nil
	st, err := s.load()
	if err == nil && !reaping && s.absent(st) {
		return nil
	}
	if err == nil && !reaping && s.othersStay(st) && !s.cgroup.FreezeRequested() {
		limited, cancel := context.WithTimeout(ctx, withdrawTimeout)
		defer cancel()
		if err = s.locked(limited, func(st *state) error { return s.withdraw(limited, st) }); err == nil {
			return nil
		}
		s.inst.Log.Info("Killing the file server, because it did not remove a share", "reason", err.Error())
	}
	// The holder of the lock may hang on the disk, so the kill does not wait for it.
	if err := s.kill(ctx); err != nil {
		return err
	}
	if st == nil {
		return os.RemoveAll(s.statePath()) // it is unreadable
	}
	limited, cancel := context.WithTimeout(ctx, tidyTimeout)
	defer cancel()
	// If this fails, the next share that starts finds the server dead and does the same.
	_ = s.locked(limited, func(st *state) error { return s.withdraw(ctx, st) })
	return nil
}

func (s *share) othersStay(st *state) bool {
	return slices.ContainsFunc(st.Members, func(m member) bool {
		return m.Resource.UID != s.inst.Resource.UID && !m.Leaving && !slices.Contains(s.inst.Peers, m.Resource.UID)
	})
}
