package fileshare

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/sharedisk"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// online joins the server. A server starts only when the shares that come online together have all joined, because an NFS
// client takes the answer of a server that lacks its share as final (O36).
func (s *share) online(ctx context.Context) error {
	_ = os.Remove(s.refusalPath(s.inst.Resource.UID))
	err := s.join(ctx)
	if err == nil {
		return nil
	}
	if os.MkdirAll(s.dir, 0o755) == nil {
		_ = os.WriteFile(s.refusalPath(s.inst.Resource.UID), s.refusal(), 0o600) // without it, the peers only wait longer
	}
	if st, loadErr := s.load(); loadErr == nil && st.running() == nil && s.servesOthers(st) {
		return resourcetype.Confine(err) // a failover would interrupt their clients
	}
	return err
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
	ctx, cancel := context.WithTimeout(ctx, 2*changeTimeout)
	defer cancel()
	s.inst.GoesOn(ctx, "waiting for the group's %s server", s.spec.Protocol)
	m, created, err := s.candidate()
	if err != nil {
		return resourcetype.Confine(err) // the disk reports its own failures
	}
	deadline := time.Now().Add(s.backend.Traits().Gather)
	for admitted, done := false, false; ; admitted = true {
		err := s.locked(ctx, func(st *state) (err error) {
			if st.Started && st.running() != nil {
				if err := s.reset(ctx, st); err != nil {
					return err
				}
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
			return s.isAlive(ctx)
		}
		if err == nil {
			err = pause(ctx, 2*poll)
		}
		if err != nil {
			return err
		}
	}
}

// candidate checks the share's directory, creates it if it is missing, and describes the share as a member.
func (s *share) candidate() (m *member, created bool, err error) {
	m = &member{
		Resource: s.inst.Resource, Spec: *s.spec, NetworkName: s.inst.NetworkName, Addresses: s.inst.Addresses,
		Mount: sharedisk.Holder(s.spec.Path, s.inst.Disks),
	}
	if m.Mount == "" {
		return nil, false, fmt.Errorf("fileShare.path %s is on no disk that the share depends on: add the disk to dependsOn", s.spec.Path)
	}
	if why := sharedisk.Unshareable(s.spec.Path, m.Mount); why != "" {
		return nil, false, fmt.Errorf("fileShare.path: %s", why)
	}
	if err := s.inst.MayStart(); err != nil {
		return nil, false, err
	}
	if created, err = makeDirectory(m.Mount, s.spec.Path, 0o777|os.ModeSticky); err == nil {
		err = m.scan()
	}
	if err != nil {
		return nil, false, fmt.Errorf("fileShare.path: %w", err)
	}
	return m, created, nil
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
	if len(st.Members) == 0 && !st.Started {
		var err error
		if st.Mount, err = s.openStateDir(m.Mount); err != nil {
			return err
		}
	}
	if !slices.Contains(sharedisk.Common(nil, s.inst.Disks), st.Mount) {
		return fmt.Errorf("the group's %s server keeps its state on the disk at %s: add that disk to dependsOn", s.spec.Protocol, st.Mount)
	}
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
	return s.backend.Prepare(ctx, s.server(st, c), &own, s.inst)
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
