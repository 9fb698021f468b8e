package ipaddress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ear hears what machines on a wire say of addresses, for all that are checked there at the same time.
type ear struct {
	wire   *wire
	socket syscall.RawConn

	mu      sync.Mutex
	frame   [1600]byte
	waiting map[*check]struct{}
	// err is why nothing is heard any more.
	err error
}

// check is the question whether another machine has the address; a conflict, or why there is no answer, comes over heard.
type check struct {
	ip    netip.Addr
	heard chan error
}

// openEar listens for the family of the address.
func openEar(ifi *net.Interface, ip netip.Addr) (*ear, error) {
	w, err := openWire(ifi, ip)
	if err != nil {
		return nil, err
	}
	socket, err := w.conn.SyscallConn()
	if err != nil {
		w.Close()
		return nil, fmt.Errorf("listening on %s: %w", ifi.Name, err)
	}
	e := &ear{wire: w, socket: socket, waiting: map[*check]struct{}{}}
	go e.listen()
	return e, nil
}

func (e *ear) close() { e.wire.Close() }

// listen ends when the ear is closed, or hears nothing more because its interface is down.
func (e *ear) listen() {
	if err := e.socket.Read(e.receive); err != nil {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.deliver(nil, err)
	}
}

// receive passes all queued frames to the checks, and reports whether the socket has failed.
func (e *ear) receive(fd uintptr) (failed bool) {
	for {
		if !e.receiveOne(fd) {
			return e.deaf()
		}
	}
}

// receiveOne reports whether there may be another frame. It reads under the lock, so whoever finds the queue empty knows that all
// earlier frames were delivered.
func (e *ear) receiveOne(fd uintptr) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	size, err := unix.Read(int(fd), e.frame[:])
	if errors.Is(err, unix.EAGAIN) {
		return false
	}
	e.deliver(e.frame[:max(size, 0)], err)
	return err == nil
}

// deliver ends the checks that a frame or a failed read decides. The caller holds e.mu.
func (e *ear) deliver(frame []byte, err error) {
	if err != nil {
		e.err = fmt.Errorf("listening on %s: %w", e.wire.ifi.Name, err)
	}
	for c := range e.waiting {
		if answer := e.about(c.ip, frame); answer != nil {
			delete(e.waiting, c)
			c.heard <- answer
		}
	}
}

// verdict ends a check that has timed out. On a busy host the reply may still be in the socket's queue.
func (e *ear) verdict(c *check) error {
	err := e.socket.Control(func(fd uintptr) {
		for range maxQueuedFrames {
			if !e.receiveOne(fd) {
				return
			}
		}
	})
	select {
	case answer := <-c.heard:
		return answer
	default:
		return err
	}
}

// maxQueuedFrames exceeds what a socket's default buffer holds. It keeps heavy traffic from prolonging a check.
const maxQueuedFrames = 4096

// about is what a frame says of the address, or why none can be heard.
func (e *ear) about(ip netip.Addr, frame []byte) error {
	if e.err != nil {
		return e.err
	}
	conflict, ifi := ndConflict, e.wire.ifi
	if ip.Is4() {
		conflict = arpConflict
	}
	if mac := conflict(frame, ifi.HardwareAddr, ip); mac != nil {
		return &ConflictError{Address: ip, Interface: ifi.Name, MAC: mac}
	}
	return nil
}

// check finds out whether another machine has the address.
func (e *ear) check(ctx context.Context, ip netip.Addr, timing Timing) error {
	c := &check{ip: ip, heard: make(chan error, 1)}
	e.mu.Lock()
	err := e.err
	e.waiting[c] = struct{}{}
	e.mu.Unlock()
	defer func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.waiting, c)
	}()
	if err != nil {
		return err
	}
	own := e.wire.ifi.HardwareAddr
	probe := ndProbe(own, ip)
	if ip.Is4() {
		probe = arpProbe(own, ip)
	} else {
		group := multicastMAC(solicitedNode(ip))
		if err := e.wire.conn.JoinGroup(group); err != nil {
			return fmt.Errorf("listening on %s for address conflicts: %w", e.wire.ifi.Name, err)
		}
		defer func() { _ = e.wire.conn.LeaveGroup(group) }() // it ends with the socket at the latest
	}
	for n := range timing.Probes {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := e.wire.send(probe); err != nil {
			return err
		}
		wait := timing.ProbeInterval
		if n == timing.Probes-1 {
			wait = timing.ProbeWait
		}
		select {
		case err := <-c.heard:
			return err
		case <-time.After(wait):
		}
	}
	return e.verdict(c)
}

// earRests is how long an ear stays open after its last check: where many addresses come, the next one comes soon.
const earRests = time.Second

// ears are those of this host's interfaces.
type ears struct {
	mu   sync.Mutex
	open map[earOn]*sharedEar
}

type earOn struct {
	link int
	v4   bool
}

type sharedEar struct {
	*ear
	checks int
	// used counts the checks so far.
	used uint64
}

// check is ear.check by the ear that all on the interface share.
func (s *ears) check(ctx context.Context, ifi *net.Interface, ip netip.Addr, timing Timing) error {
	on := earOn{ifi.Index, ip.Is4()}
	e, err := s.take(on, ifi, ip)
	if err != nil {
		return err
	}
	defer s.giveBack(on, e)
	return e.check(ctx, ip, timing)
}

func (s *ears) take(on earOn, ifi *net.Interface, ip netip.Addr) (*sharedEar, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.open[on]
	if e == nil || e.deaf() || e.wire.ifi.HardwareAddr.String() != ifi.HardwareAddr.String() {
		fresh, err := openEar(ifi, ip)
		if err != nil {
			return nil, err
		}
		e = &sharedEar{ear: fresh}
		if s.open == nil {
			s.open = map[earOn]*sharedEar{}
		}
		s.open[on] = e
	}
	e.checks++
	e.used++
	return e, nil
}

func (e *ear) deaf() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err != nil
}

// giveBack closes the ear when nobody has needed it for a while, or nobody can get it any more.
func (s *ears) giveBack(on earOn, e *sharedEar) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.checks--; e.checks > 0 {
		return
	}
	used := e.used
	time.AfterFunc(earRests, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if e.checks > 0 || e.used != used {
			return
		}
		if s.open[on] == e {
			delete(s.open, on)
		}
		go e.close() // the kernel may take some milliseconds
	})
}
