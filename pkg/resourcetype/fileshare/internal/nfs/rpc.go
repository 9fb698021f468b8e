package nfs

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/internal/tick"
)

// Numbers of ONC RPC (RFC 5531) and NFSv4.0 (RFC 7530).
const (
	lastFragment                       = 1 << 31
	rpcCall, rpcReply, rpcVersion      = 0, 1, 2
	authNone, authSys                  = 0, 1
	nfsProgram, nfsVersion, compound   = 100003, 4, 1
	opGetattr, opLookup, opPutRootFH   = 9, 15, 24
	attributeType                      = 1 << 1
	statusOK, statusNoEnt, statusDelay = 0, 2, 10008
	// maxReply is far above the size of the replies to the calls made here.
	maxReply = 4096
)

// The health checks connect from these addresses, which every export lets read attributes. They never reach a network.
var probeSource4, probeSource6 = netip.MustParseAddr("127.0.20.49"), netip.IPv6Loopback()

// client makes one RPC call at a time, until its context ends.
type client struct {
	ctx  context.Context
	conn net.Conn
	stop func() bool
	xid  uint32
}

func dial(ctx context.Context, dialer *net.Dialer, network, address string) (*client, error) {
	conn, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &client{ctx: ctx, conn: conn, stop: context.AfterFunc(ctx, func() { _ = conn.Close() })}, nil
}

func dialNFS(ctx context.Context, address netip.Addr) (*client, error) {
	source := probeSource6
	if address.Is4() {
		source = probeSource4
	}
	return dial(ctx, &net.Dialer{LocalAddr: &net.TCPAddr{IP: source.AsSlice()}}, "tcp", netip.AddrPortFrom(address, nfsPort).String())
}

func (c *client) close() {
	c.stop()
	_ = c.conn.Close()
}

func words(values ...uint32) (raw []byte) {
	for _, v := range values {
		raw = binary.BigEndian.AppendUint32(raw, v)
	}
	return raw
}

// call calls a procedure as the anonymous user and returns its results.
func (c *client) call(program, version, procedure uint32, arguments []byte) ([]byte, error) {
	c.xid++
	credential := words(0, 0, anonymous, anonymous, 0) // stamp, machine name, user, group, further groups
	request := slices.Concat(words(c.xid, rpcCall, rpcVersion, program, version, procedure, authSys, uint32(len(credential))),
		credential, words(authNone, 0), arguments)
	_, err := c.conn.Write(append(words(lastFragment|uint32(len(request))), request...))
	var results []byte
	if err == nil {
		results, err = readReply(c.conn, c.xid)
	}
	if err != nil {
		return nil, fmt.Errorf("calling %s: %w", c.conn.RemoteAddr(), cmp.Or(c.ctx.Err(), err))
	}
	return results, nil
}

// readReply returns the results of a successful call.
func readReply(r io.Reader, xid uint32) ([]byte, error) {
	var mark uint32
	if err := binary.Read(r, binary.BigEndian, &mark); err != nil {
		return nil, err
	}
	if mark&lastFragment == 0 || mark&^lastFragment > maxReply {
		return nil, errors.New("the answer is not a short RPC reply")
	}
	reply := make([]byte, mark&^lastFragment)
	if _, err := io.ReadFull(r, reply); err != nil {
		return nil, err
	}
	success := words(xid, rpcReply, 0, authNone, 0, 0) // accepted, with an empty verifier, and executed
	if len(reply) < len(success) || !slices.Equal(reply[:len(success)], success) {
		return nil, fmt.Errorf("the call was rejected (%x)", reply[:min(len(reply), len(success))])
	}
	return reply[len(success):], nil
}

// lookUp reads the attributes of a share's directory, or of the server's root if name is empty.
func (c *client) lookUp(name string) error {
	count, operations := uint32(2), words(opPutRootFH)
	if name != "" {
		count++
		operations = slices.Concat(operations, words(opLookup, uint32(len(name))), []byte(name), make([]byte, -len(name)&3))
	}
	arguments := slices.Concat(words(0, 0, count), operations, words(opGetattr, 1, attributeType)) // no tag, minor version 0
	for {
		results, err := c.call(nfsProgram, nfsVersion, compound, arguments)
		if err != nil {
			return err
		}
		if len(results) < 4 {
			return errors.New("the NFS reply is empty")
		}
		switch status := binary.BigEndian.Uint32(results); status {
		case statusOK:
			return nil
		case statusNoEnt:
			return fmt.Errorf("/%s is not exported", name)
		case statusDelay: // during a reload
			if err := tick.Sleep(c.ctx, poll); err != nil {
				return fmt.Errorf("the server keeps asking to try again later: %w", err)
			}
		default:
			return fmt.Errorf("looking up /%s failed with NFSv4 status %d", name, status)
		}
	}
}
