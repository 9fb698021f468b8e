package readiness

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
)

const (
	probeTimeout = 1500 * time.Millisecond // allows one repeated SYN
	defaultHops  = -1
)

// probe returns nil if the owner itself accepts connections at one of the addresses.
func (p *servedPort) probe(ctx context.Context) *v1alpha1.AgentProblem {
	var found *v1alpha1.AgentProblem
	for _, address := range p.addresses {
		target := netip.AddrPortFrom(address.Addr(), uint16(p.port))
		// A packet with one hop left reaches a local socket on the same subnet, but is not forwarded after a NAT rule.
		direct := !p.forwarded && !address.IsSingleIP()
		if direct && knock(ctx, target, 1) == nil {
			return nil
		}
		switch err := knock(ctx, target, defaultHops); {
		case errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.EADDRNOTAVAIL):
		// This host has no route or no address of that family, which says nothing about the owner.
		case err != nil:
			message := fmt.Sprintf("cannot connect to %s on %s: %v", target, p.owner, cmp.Or(errors.Unwrap(err), err))
			found = cmp.Or(found, &v1alpha1.AgentProblem{Reason: problem.PortUnreachable, Object: p.object, Message: message})
		case direct:
			return &v1alpha1.AgentProblem{
				Reason: problem.PortUnreachable, Cause: problem.Redirected, Object: p.object,
				Message: fmt.Sprintf("%s forwards connections to %s instead of passing them to the resource", p.owner, target),
			}
		default:
			return nil
		}
	}
	return found
}

// knock begins a TCP connection, and resets it before the last step of the handshake. The server never sees it, which
// matters because some, such as MariaDB, block a host after repeated connections without a login.
func knock(ctx context.Context, target netip.AddrPort, hops int) error {
	level, hopLimit := unix.IPPROTO_IP, unix.IP_TTL
	if target.Addr().Is6() {
		level, hopLimit = unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS
	}
	dialer := net.Dialer{Timeout: probeTimeout, KeepAlive: -1, Control: func(_, _ string, raw syscall.RawConn) error {
		var optionErr error
		err := raw.Control(func(fd uintptr) {
			optionErr = errors.Join(
				unix.SetsockoptInt(int(fd), level, hopLimit, hops),
				unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_QUICKACK, 0),
				unix.SetsockoptLinger(int(fd), unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}),
			)
		})
		return cmp.Or(err, optionErr)
	}}
	conn, err := dialer.DialContext(ctx, "tcp", target.String())
	if err != nil {
		return err
	}
	return conn.Close()
}

// publicListeners returns the TCP ports on which this host listens at an address other than loopback.
func publicListeners() map[int32]bool {
	ports := map[int32]bool{}
	for _, l := range listeners() {
		ports[int32(l.Port())] = true
	}
	return ports
}

// parseSocket reads an address of /proc/net/tcp, which consists of 32-bit words in the host's byte order.
func parseSocket(text string) netip.AddrPort {
	digits, number, _ := strings.Cut(text, ":")
	port, _ := strconv.ParseUint(number, 16, 16)
	raw, _ := hex.DecodeString(digits)
	for i := 0; i+4 <= len(raw); i += 4 {
		binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
	}
	address, _ := netip.AddrFromSlice(raw)
	return netip.AddrPortFrom(address.Unmap(), uint16(port))
}

// listeners returns this host's listening TCP sockets, except those on loopback.
func listeners() (sockets []netip.AddrPort) {
	const listening = "0A"
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		file, err := os.Open(table)
		if err != nil {
			continue
		}
		lines := bufio.NewScanner(file)
		for lines.Scan(); lines.Scan(); {
			fields := strings.Fields(lines.Text())
			if len(fields) < 4 || fields[3] != listening {
				break // the kernel lists the listeners first
			}
			if s := parseSocket(fields[1]); s.IsValid() && !s.Addr().IsLoopback() {
				sockets = append(sockets, s)
			}
		}
		file.Close()
	}
	return sockets
}
