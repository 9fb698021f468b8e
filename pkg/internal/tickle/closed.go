package tickle

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

const (
	closedStates = 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_CLOSING | 1<<unix.BPF_TCP_LAST_ACK |
		1<<unix.BPF_TCP_TIME_WAIT
	// scanReuse is how long one scan serves all addresses that start.
	scanReuse = 500 * time.Millisecond
	// destroyBatch is how many sockets one system call destroys.
	destroyBatch = 128
	// closedTimeout is how long tickle ACKs wait for the destruction.
	closedTimeout = 100 * time.Millisecond
)

// Closed finds the TCP sockets that the kernel still keeps, as in TIME_WAIT, although their programs have closed them.
//
// Such a socket does harm when its address returns to this host. If the client has reused its port with another owner meanwhile, as
// NFS clients do, the socket answers the client's segments with ACKs. The client then hangs, instead of being reset.
type Closed struct {
	mu   sync.Mutex
	last *Scan
}

// Scan is a search for closed sockets that runs in the background.
type Scan struct {
	began time.Time
	done  chan struct{}
	found map[netip.Addr][]socket
}

// socket is a closed socket.
type socket struct {
	// id is the request that destroys it. It has the socket's cookie, so it cannot hit a later one.
	id [requestSize]byte
	// unacknowledged counts the bytes that the client has not confirmed. The FIN counts as one.
	unacknowledged uint32
	// heard is when the connection was established or last received data, or later.
	heard time.Time
}

// Scan starts a search, or returns a recent one. The search finds nothing if the kernel cannot list sockets.
func (c *Closed) Scan() *Scan {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || time.Since(c.last.began) > scanReuse {
		c.last = &Scan{began: time.Now(), done: make(chan struct{}), found: map[netip.Addr][]socket{}}
		go c.last.run()
	}
	return c.last
}

// Forget makes the next Scan a new one. Call it after removing an address.
func (c *Closed) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = nil
}

func (s *Scan) run() {
	defer close(s.done)
	eachClosed(closedStates, func(local netip.AddrPort, found socket) {
		if ip := local.Addr(); len(s.found[ip]) < MaxPerAddress {
			s.found[ip] = append(s.found[ip], found)
		}
	})
}

func eachClosed(states uint32, visit func(local netip.AddrPort, found socket)) {
	const idOffset, idSize, queueOffset, inodeOffset = 4, 48, 60, 68 // in struct inet_diag_msg
	_ = eachSocket(states, 1<<(netlink.INET_DIAG_INFO-1), func(local, _ netip.AddrPort, m []byte) {
		if binary.NativeEndian.Uint32(m[inodeOffset:]) != 0 {
			return // half closed, and still in use
		}
		found := socket{id: [requestSize]byte{m[0], unix.IPPROTO_TCP}, unacknowledged: binary.NativeEndian.Uint32(m[queueOffset:])}
		copy(found.id[requestSize-idSize:], m[idOffset:])
		found.heard = time.Now().Add(-silence(m[replySize:]))
		visit(local, found)
	})
}

// silence returns how long a socket has received no data, or 0 if its attributes do not say.
func silence(attributes []byte) time.Duration {
	const lastDataOffset = 52 // tcpi_last_data_recv in struct tcp_info
	list, _ := nl.ParseRouteAttr(attributes)
	for _, a := range list {
		if a.Attr.Type == netlink.INET_DIAG_INFO && len(a.Value) >= lastDataOffset+4 {
			return time.Duration(binary.NativeEndian.Uint32(a.Value[lastDataOffset:])) * time.Millisecond
		}
	}
	return 0
}

func (s socket) destroy() error { return destroyAll([]socket{s}) }

// destroyAll tries all sockets, and returns the first failure. The kernel handles the requests during the write.
func destroyAll(sockets []socket) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_INET_DIAG)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	var requests []byte
	for _, s := range sockets {
		request := nl.NewNetlinkRequest(nl.SOCK_DESTROY, 0)
		request.AddRawData(s.id[:])
		requests = append(requests, request.Serialize()...)
	}
	if _, err := unix.Write(fd, requests); err != nil {
		return err
	}
	var failure [unix.SizeofNlMsghdr + unix.SizeofNlMsgerr]byte
	switch _, err := unix.Read(fd, failure[:]); {
	case errors.Is(err, unix.EAGAIN): // only failures are answered
		return nil
	case err != nil:
		return err
	}
	return unix.Errno(-binary.NativeEndian.Uint32(failure[unix.SizeofNlMsghdr:]))
}

// Leftovers are the closed sockets from an address's earlier stay on this host.
type Leftovers struct {
	scan *Scan
	ip   netip.Addr
	// moved is true if the address may have been on another host.
	moved bool
	// late is true if the search went on after the address was added, so that it can find new connections.
	late bool
}

// Of returns the closed sockets of an address. Call it before adding the address. Sockets with undelivered data are included only if
// the address may have been on another host.
func (s *Scan) Of(ip netip.Addr, moved bool) Leftovers {
	l := Leftovers{scan: s, ip: ip, moved: moved}
	select {
	case <-s.done:
	default:
		l.late = true
	}
	return l
}

// Destroy removes the sockets in the background, as far as the kernel supports it. Call it once the address passes traffic, so that
// a client that has missed its FIN gets a reset. The result waits briefly for the end.
func (l Leftovers) Destroy() (wait func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for batch := range slices.Chunk(l.sockets(destroysOrphans), destroyBatch) {
			_ = destroyAll(batch)        // a socket may have expired
			time.Sleep(time.Millisecond) // the agent's priority would keep the new owner's server from the CPU
		}
	}()
	return func() {
		select {
		case <-done:
		case <-time.After(closedTimeout):
		}
	}
}

// sockets waits for the search, and returns what to destroy.
func (l Leftovers) sockets(destroysOrphans func() bool) []socket {
	<-l.scan.done
	return slices.DeleteFunc(slices.Clone(l.scan.found[l.ip]), func(s socket) bool {
		mayBeNew := l.late && !s.heard.Before(l.scan.began)
		return s.unacknowledged > 1 && !l.moved || s.unacknowledged > 0 && (mayBeNew || !destroysOrphans())
	})
}
