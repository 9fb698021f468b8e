package bench

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/test/lab/crowd"
)

// askWait is how long an address has to answer; then it is asked again.
const askWait = 300 * time.Millisecond

// silent are the numbers of the addresses that have not answered yet. One that has is not asked again: a thousand new connections in each
// round would cost more than what is measured.
type silent struct {
	count int
	left  []int
}

func newSilent(count int) *silent {
	s := &silent{count: count}
	for i := range count {
		s.left = append(s.left, i)
	}
	return s
}

// ask begins a connection from the client to each address that has not answered, all at once, and returns how many have by now. Nobody listens there,
// so the owner's kernel refuses the connection.
func (s *silent) ask(ctx context.Context, people *crowd.Crowd) (answered int, err error) {
	sockets := make([]int, 0, len(s.left))
	defer func() {
		for _, fd := range sockets {
			err = errors.Join(err, unix.Close(fd))
		}
	}()
	if err := people.Inside(func() error {
		for _, n := range s.left {
			fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
			if err != nil {
				return fmt.Errorf("creating a socket: %w", err)
			}
			sockets = append(sockets, fd)
			to := &unix.SockaddrInet6{Port: 9, Addr: netip.MustParseAddr(addressOf(n)).As16()}
			if err := unix.Connect(fd, to); err != nil && !errors.Is(err, unix.EINPROGRESS) && !errors.Is(err, unix.ECONNREFUSED) {
				return fmt.Errorf("asking %s: %w", addressOf(n), err)
			}
		}
		return nil
	}); err != nil {
		return 0, err
	}
	if tick.Sleep(ctx, askWait) != nil {
		return 0, ctx.Err()
	}
	var left []int
	for i, fd := range sockets {
		outcome, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
		if err != nil {
			return 0, fmt.Errorf("looking at a socket: %w", err)
		}
		if unix.Errno(outcome) != unix.ECONNREFUSED {
			left = append(left, s.left[i])
		}
	}
	s.left = left
	return s.count - len(left), nil
}
