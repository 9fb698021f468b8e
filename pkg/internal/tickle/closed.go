package tickle

import (
	"encoding/binary"
	"net/netip"
	"sync"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

const (
	closedStates = 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_CLOSING | 1<<unix.BPF_TCP_LAST_ACK |
		1<<unix.BPF_TCP_TIME_WAIT
	// scanReuse is how long one scan serves all addresses that start.
	scanReuse = 500 * time.Millisecond
	// closedTimeout is how long a starting address waits for the scan, and for the destruction.
	closedTimeout = 100 * time.Millisecond
)

// Closed finds the TCP sockets that the kernel still keeps, as in TIME_WAIT, although their programs have closed them and all their
// data is delivered.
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
	found map[netip.Addr]Sockets
}

// Sockets are the requests that destroy some sockets. Each has the socket's cookie, so it cannot hit a later one.
type Sockets [][requestSize]byte

// Scan starts a search, or returns a recent one. The search finds nothing if the kernel cannot list sockets.
func (c *Closed) Scan() *Scan {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || time.Since(c.last.began) > scanReuse {
		c.last = &Scan{began: time.Now(), done: make(chan struct{}), found: map[netip.Addr]Sockets{}}
		go c.last.run()
	}
	return c.last
}

func (s *Scan) run() {
	defer close(s.done)
	const idOffset, idSize, unsentOffset, inodeOffset = 4, 48, 60, 68 // in struct inet_diag_msg
	_ = eachSocket(closedStates, func(local, _ netip.AddrPort, m []byte) {
		// The FIN counts as one unsent byte.
		inUse := binary.NativeEndian.Uint32(m[inodeOffset:]) != 0 || binary.NativeEndian.Uint32(m[unsentOffset:]) > 1
		if ip := local.Addr(); !inUse && len(s.found[ip]) < MaxPerAddress {
			request := [requestSize]byte{m[0], unix.IPPROTO_TCP}
			copy(request[requestSize-idSize:], m[idOffset:])
			s.found[ip] = append(s.found[ip], request)
		}
	})
}

// Of returns the closed sockets of an address, or none if the search takes too long. Call it before adding the address, so that the
// result has no socket of a new connection.
func (s *Scan) Of(ip netip.Addr) Sockets {
	select {
	case <-s.done:
		return s.found[ip]
	case <-time.After(closedTimeout):
		return nil
	}
}

// Destroy removes the sockets as far as the kernel supports it. Call it once the address passes traffic, so that a client that has
// missed its FIN gets a reset.
func (s Sockets) Destroy() {
	deadline := time.Now().Add(closedTimeout)
	for i := 0; i < len(s) && time.Now().Before(deadline); i++ {
		request := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
		request.AddRawData(s[i][:])
		_, _ = request.Execute(unix.NETLINK_INET_DIAG, 0) // the socket may have expired
	}
}
