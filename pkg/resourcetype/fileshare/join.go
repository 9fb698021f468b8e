package fileshare

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

// online joins the server. A server starts only when the shares that come online together have all joined, because an NFS
// client takes the answer of a server that lacks its share as final (O36).
func (s *share) online(ctx context.Context) error {
	s.timeout = cmp.Or(s.inst.PendingTimeout, s.timeout)
	_ = os.Remove(s.refusalPath(s.inst.Resource.UID))
	err := s.join(ctx)
	if err == nil || proc.Detached(ctx) {
		return err
	}
	s.releasePeers()
	if st, loadErr := s.load(); loadErr == nil && st.running() == nil && s.servesOthers(st) {
		return resourcetype.Confine(err) // a failover would interrupt their clients
	}
	return err
}

// releasePeers lets the server start without this share.
func (s *share) releasePeers() {
	if os.MkdirAll(s.dir, 0o755) == nil {
		_ = os.WriteFile(s.refusalPath(s.inst.Resource.UID), s.refusal(), 0o600) // without it, the peers only wait longer
	}
}

func (s *share) servesOthers(st *state) bool {
	return slices.ContainsFunc(st.Served.Shares, func(other backend.Share) bool { return other.Resource.UID != s.inst.Resource.UID })
}

// refusalPath is the file that tells a share's peers not to wait for it, because its last start failed.
func (s *share) refusalPath(uid string) string {
	return filepath.Join(s.dir, "refused-"+filepath.Base(uid))
}

// refusal is the content of that file. One from an earlier epoch says nothing about this start of the group.
func (s *share) refusal() []byte { return fmt.Append(nil, s.inst.Epoch) }

func (s *share) join(ctx context.Context) error {
	m, created, err := s.candidate(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	s.inst.GoesOn(ctx, "waiting for the group's %s server", s.spec.Protocol)
	deadline := time.Now().Add(s.backend.Traits().Gather)
	for admitted, done := false, false; ; admitted = true {
		err := s.locked(ctx, func(st *state) (err error) {
			if err := s.resetIfDead(ctx, st); err != nil {
				return err
			}
			if !admitted || st.member(m.Resource.UID) == nil {
				if err := s.admit(ctx, st, m, created); err != nil {
					return err
				}
			}
			switch done = true; {
			case st.Started:
				return s.apply(ctx, st)
			case s.gathered(st) || time.Now().After(deadline):
				return s.start(ctx, st)
			}
			done = false
			return nil
		})
		if err == nil && done {
			_ = s.locked(ctx, s.record) // Maintain tries again, and reports the error
			return s.isAlive(ctx)
		}
		if err == nil {
			err = tick.Sleep(ctx, poll)
		}
		if err != nil {
			return err
		}
	}
}

// patience is how long a start or stop may take in all: another share's change of the server may come before its own.
func (s *share) patience() time.Duration { return s.timeout + max(s.timeout, changeTimeout) }

func (s *share) resetIfDead(ctx context.Context, st *state) error {
	if !st.Started || st.running() == nil {
		return nil
	}
	// A start holds the lock, so one that is unfinished here is an earlier agent's.
	if s.inst.Resumed && !st.Ready && s.resume(ctx, st) == nil {
		return nil
	}
	return s.reset(ctx, st)
}

// candidate checks the share's directory and the server's state, and describes the share as a member. What is wrong with them is
// wrong on every host, and the disk reports its own failures, so those errors are confined.
func (s *share) candidate(ctx context.Context) (m *member, created bool, err error) {
	m = &member{
		Resource: s.inst.Resource, Spec: *s.spec, NetworkName: s.inst.NetworkName, Addresses: s.inst.Addresses,
		Mount: sharedisk.Holder(s.spec.Path, s.inst.Disks),
	}
	waiting, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	s.inst.GoesOn(waiting, "waiting for the group's %s server", s.spec.Protocol)
	var stateMount string
	err = s.locked(waiting, func(st *state) (err error) {
		if err := s.resetIfDead(waiting, st); err != nil {
			return err
		}
		stateMount, created, err = s.useDirectories(st, m)
		return resourcetype.Confine(err)
	})
	cancel()
	if err != nil {
		return nil, false, err
	}
	if err := m.scan(); err != nil {
		return nil, false, resourcetype.Confine(fmt.Errorf("fileShare.path: %w", err))
	}
	return m, created, resourcetype.Confine(s.inspect(ctx, stateMount, m))
}

// useDirectories creates the server's state directory and the share's directory at their first use.
func (s *share) useDirectories(st *state, m *member) (stateMount string, created bool, err error) {
	if m.Mount == "" {
		return "", false, fmt.Errorf("fileShare.path %s is on no disk that the share depends on: add the disk to dependsOn", s.spec.Path)
	}
	if why := sharedisk.Unshareable(s.spec, m.Mount); why != "" {
		return "", false, fmt.Errorf("fileShare.path: %s", why)
	}
	if err := s.inst.MayStart(); err != nil {
		return "", false, err
	}
	if stateMount, err = s.stateDisk(st, m.Mount); err != nil {
		return "", false, err
	}
	unrecorded := false
	err = onDisk(stateMount, func(disk datadir.Root) error {
		unrecorded = s.predatesRecords(disk)
		return s.checkState(disk)
	})
	if err != nil {
		return "", false, err
	}
	if created, err = m.useDirectory(unrecorded, s.inst.HasUsed(m.Spec.Path)); err != nil {
		return "", false, fmt.Errorf("fileShare.path: %w", err)
	}
	return stateMount, created, nil
}

// inspect lets the backend examine the share's files. If that takes long, the peers start without this share.
func (s *share) inspect(ctx context.Context, stateMount string, m *member) error {
	shares, _ := resolve([]member{*m}, s.backend.Traits())
	return s.withState(&state{Mount: stateMount}, configuration{}, func(srv *backend.Server) error {
		return s.backend.Inspect(ctx, srv, &shares[0], func(files int) {
			s.releasePeers()
			s.inst.Report("checking the permissions of a new share: %d files so far", files)
		})
	})
}

// admit makes the share a member, unless it conflicts with the others or its backend refuses it.
func (s *share) admit(ctx context.Context, st *state, m *member, created bool) error {
	traits := s.backend.Traits()
	st.Members = slices.DeleteFunc(st.Members, func(other member) bool { return other.Resource.UID == m.Resource.UID })
	for _, other := range st.Members {
		if keyOf(traits, other.Spec.ShareName) == keyOf(traits, m.Spec.ShareName) {
			return fmt.Errorf("fileShare.shareName %q is in use by %s: choose another", m.Spec.ShareName, other.Resource)
		}
	}
	mount, err := s.stateDisk(st, m.Mount)
	if err != nil {
		return err
	}
	st.Mount = mount
	st.Members = append(st.Members, *m)
	if err := s.prepare(ctx, st, created); err != nil {
		if len(s.backend.Check(ctx, s.spec)) == 0 { // the host is not at fault
			return resourcetype.Confine(err)
		}
		return err
	}
	return s.save(st)
}

// prepare shows the backend this share as st has it, beside the other members.
func (s *share) prepare(ctx context.Context, st *state, created bool) error {
	if err := os.MkdirAll(s.serverDir(), 0o755); err != nil {
		return err
	}
	c := s.wanted(st)
	own := *c.served(s.inst.Resource.UID)
	own.Created = created
	c.Shares = slices.DeleteFunc(c.Shares, func(other backend.Share) bool { return other.Resource.UID == own.Resource.UID })
	return s.withState(st, c, func(srv *backend.Server) error { return s.backend.Prepare(ctx, srv, &own, s.inst) })
}

// gathered reports whether every peer has joined or has been refused.
func (s *share) gathered(st *state) bool {
	return !slices.ContainsFunc(s.inst.Peers, func(uid string) bool {
		if st.member(uid) != nil {
			return false
		}
		refusal, _ := os.ReadFile(s.refusalPath(uid))
		return !bytes.Equal(refusal, s.refusal())
	})
}
