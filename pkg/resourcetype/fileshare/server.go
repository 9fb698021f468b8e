package fileshare

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	// changeTimeout is share.timeout outside Online and Offline, which have the pending timeout.
	changeTimeout = timing.ShareChangeTimeout
	// stopTimeout is how long a server may take to exit before it is killed.
	stopTimeout = 5 * time.Second
)

// wanted is the configuration that follows from the members.
func (s *share) wanted(st *state) configuration {
	var c configuration
	c.Shares, _ = resolve(st.Members, s.backend.Traits())
	for i := range st.Members {
		c.NetworkName = cmp.Or(c.NetworkName, st.Members[i].NetworkName)
		c.Addresses = append(c.Addresses, st.Members[i].Addresses...)
	}
	slices.SortFunc(c.Addresses, netip.Addr.Compare)
	c.Addresses = slices.DeleteFunc(slices.Compact(c.Addresses), func(a netip.Addr) bool { return !onThisHost(a) })
	if len(c.Addresses) == 0 { // no server could start, and this one works again once an address is repaired
		c.Addresses = st.Served.Addresses
	}
	return c
}

// onThisHost reports whether a server could bind to the address. One of several alternatives (anyOf) may be offline.
func onThisHost(a netip.Addr) bool {
	family, to := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Addr: a.As16()})
	if a.Is4() {
		family, to = unix.AF_INET, &unix.SockaddrInet4{Addr: a.As4()}
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return !errors.Is(err, unix.EAFNOSUPPORT)
	}
	defer func() { _ = unix.Close(fd) }()
	return !errors.Is(unix.Bind(fd, to), unix.EADDRNOTAVAIL)
}

// server describes the server to its backend.
func (s *share) server(st *state, c configuration) *backend.Server {
	srv := &backend.Server{
		Group: s.inst.Group, NetworkName: c.NetworkName, Addresses: c.Addresses, Listening: st.Listening, Shares: c.Shares,
		HeldStateDir: s.heldStateDir(st), RunDir: s.serverDir(), LogPath: s.logPath, Cgroup: s.cgroup.Path(), Secret: s.secret, Log: s.inst.Log,
	}
	for _, p := range st.Processes {
		srv.PIDs = append(srv.PIDs, p.PID)
	}
	return srv
}

// drive calls a backend method that may start processes. Its context ends when a process of the server exits.
func (s *share) drive(ctx context.Context, st *state, c configuration, f func(context.Context, *backend.Server) error) error {
	ctx, stop := context.WithTimeout(ctx, s.timeout)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	for _, p := range st.Processes {
		p.follow(ctx, cancel)
	}
	err := s.withState(st, c, func(srv *backend.Server) error {
		spawn := func(argv, env []string, files []*os.File) (int, error) {
			p, err := s.spawn(argv, env, files)
			if err != nil {
				return 0, err
			}
			p.follow(ctx, cancel)
			st.Processes, srv.PIDs = append(st.Processes, p), append(srv.PIDs, p.PID)
			return p.PID, s.save(st)
		}
		srv.Spawn = func(argv, env []string) (int, error) { return spawn(argv, env, nil) }
		srv.Hold = func(files ...*os.File) error {
			_, err := spawn(holdCommand, nil, files)
			return err
		}
		return f(ctx, srv)
	})
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errExited) {
		if reason, ok := errors.AsType[backend.ExitReason](err); ok {
			return fmt.Errorf("%w: %w", cause, reason)
		}
		return cause
	}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("no answer within %s (raise pendingTimeout if it needs longer): %w", s.timeout, err)
	}
	return err
}

// start starts the server with all members. If that fails, nothing of the server is left.
func (s *share) start(ctx context.Context, st *state) (err error) {
	if err := s.cgroup.Kill(ctx); err != nil {
		return fmt.Errorf("cleaning up after an earlier server: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("starting the %s server: %w", s.spec.Protocol, err), s.reset(ctx, st))
		}
	}()
	c := s.wanted(st)
	if len(c.Addresses) == 0 {
		return errors.New("this host has none of the addresses that the shares depend on: add an IPAddress to dependsOn")
	}
	if problem := portConflict(s.backend.Traits(), c.Addresses); problem != nil {
		return errors.New(problem.Message)
	}
	st.Started, st.Ready, st.Processes, st.Listening = true, false, nil, c.Addresses
	st.Served = c // for resume
	if err := errors.Join(s.save(st), os.MkdirAll(s.serverDir(), 0o755), s.cgroup.Create()); err != nil {
		return err
	}
	if err := s.holdState(st); err != nil {
		return err
	}
	if err := s.drive(ctx, st, c, s.backend.Start); err != nil {
		return err
	}
	st.Ready, st.Served, st.Dirty = true, c, false
	return s.save(st)
}

// resume waits for the server that an earlier agent was starting. It is then given its configuration again.
func (s *share) resume(ctx context.Context, st *state) error {
	if err := st.alive(); err != nil {
		return err
	}
	if err := s.drive(ctx, st, st.Served, s.backend.Resume); err != nil {
		return err
	}
	st.Ready, st.Dirty = true, true
	return s.save(st)
}

// apply brings the running server in line with the members, and saves them.
func (s *share) apply(ctx context.Context, st *state) error {
	c := s.wanted(st)
	if !st.Dirty && sameJSON(c, st.Served) {
		return s.save(st)
	}
	st.Dirty = true
	if err := s.save(st); err != nil {
		return err
	}
	err := s.drive(ctx, st, c, func(ctx context.Context, srv *backend.Server) error {
		return s.backend.Apply(ctx, srv, st.Served.Shares)
	})
	if errors.Is(err, backend.ErrRestart) {
		if err := s.inst.MayStart(); err != nil {
			return err
		}
		s.inst.Log.Info("Restarting the file server", "protocol", s.spec.Protocol, "reason", err.Error())
		// The other shares depend on this start, so it goes on even if this share's checks are cancelled.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.timeout)
		defer cancel()
		s.askToStop(ctx, st)
		return s.start(ctx, st)
	}
	if err != nil {
		return fmt.Errorf("reconfiguring the %s server: %w", s.spec.Protocol, err)
	}
	st.Served, st.Dirty = c, false
	return s.save(st)
}

func sameJSON[T configuration | member](a, b T) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// askToStop gives the server the chance to exit in order. The kill that follows makes up for any failure.
func (s *share) askToStop(ctx context.Context, st *state) {
	if st.running() != nil || s.cgroup.FreezeRequested() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if err := s.backend.Stop(ctx, s.server(st, st.Served)); err != nil {
		s.inst.Log.Info("The file server did not stop in order", "protocol", s.spec.Protocol, "reason", err.Error())
	}
}

// reset kills the server and forgets its members. It writes nothing, so it works when the run directory is full. An exiting agent
// leaves the server to the next one.
func (s *share) reset(ctx context.Context, st *state) error {
	if proc.Detached(ctx) {
		return context.Cause(ctx)
	}
	if err := s.kill(ctx); err != nil {
		return err
	}
	*st = state{}
	return errors.Join(os.RemoveAll(s.statePath()), os.RemoveAll(s.serverDir()))
}

// kill ends all processes of the server, even if ctx has ended already.
func (s *share) kill(ctx context.Context) error {
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
	}
	if err := s.cgroup.Kill(ctx); err != nil {
		return fmt.Errorf("killing the %s server of group %s: %w", s.spec.Protocol, s.inst.Group, err)
	}
	return nil
}
