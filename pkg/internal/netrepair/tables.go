// Package netrepair protects the agent's network configuration from firewalls and network managers. It reports what other programs
// remove, and it pins nftables tables so that a firewall reload does not interrupt them.
//
// A pinned table exists twice. The shared table outlives the agent, and any process can change it, including the guardian and older
// agents. The pinned copy belongs to the agent's netlink socket (NFT_TABLE_F_OWNER, Linux 5.12): `flush ruleset` skips it, and the kernel
// deletes it when the agent exits. Packets traverse both, so the rules must be idempotent.
//
// A single table with NFT_TABLE_F_PERSIST would not do. Older agents could not take it over, and nft before 1.1 cannot load a saved
// ruleset that contains the flag.
package netrepair

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

const (
	// ownerFlag is NFT_TABLE_F_OWNER.
	ownerFlag = 2
	// tableAttribute holds the table name in table, chain, rule, set and element messages alike.
	tableAttribute = 1
	// headerSize is the size of struct nfgenmsg.
	headerSize = 4
	// bufferSize bounds one transaction.
	bufferSize = 16 << 20
	// agentPorts is the range of netlink ports that Tables bind. The kernel assigns only process ids and negative numbers by itself.
	agentPorts, agentPortMask = 0x51000000, 0xff000000
	// pinnedInfix separates the name of a shared table from the port of the socket that owns its copy.
	pinnedInfix = "-pinned-"

	newTable = unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_NEWTABLE
)

// Transaction adds changes to a connection. It must not read from it.
type Transaction func(*nftables.Conn) error

// Tables writes nftables tables through one long-lived socket. It is safe for concurrent use.
type Tables struct {
	port   uint32
	pinned bool

	mu sync.Mutex
	fd int
}

// Open connects to nftables. With pin, tables get a pinned copy if the kernel supports it.
func Open(pin bool) (*Tables, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_NETFILTER)
	if err != nil {
		return nil, fmt.Errorf("connecting to nftables: %w", err)
	}
	if unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, bufferSize) != nil {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, bufferSize) // a user namespace gets net.core.wmem_max at most
	}
	t := &Tables{fd: fd}
	for err = unix.EADDRINUSE; errors.Is(err, unix.EADDRINUSE); {
		t.port = agentPorts | rand.Uint32()&^agentPortMask
		err = unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Pid: t.port})
	}
	if err != nil {
		return nil, fmt.Errorf("connecting to nftables: %w", errors.Join(err, unix.Close(fd)))
	}
	t.pinned = pin && t.write(true, func(c *nftables.Conn) error {
		Delete(c, &nftables.Table{Name: "quorate-probe", Family: nftables.TableFamilyINet})
		return nil
	}) == nil
	return t, nil
}

// Close drops the pinned copies and leaves the shared tables.
func (t *Tables) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	fd := t.fd
	if fd < 0 {
		return nil
	}
	t.fd = -1
	return unix.Close(fd)
}

// Pinned reports whether tables have a pinned copy.
func (t *Tables) Pinned() bool { return t != nil && t.pinned }

// PinnedName is the name of a table's pinned copy.
//
// The trailing space is deliberate. Administrators save `nft list ruleset` and load it again, and the kernel rejects the whole file if it
// names a table that another process owns. nft drops the space when it parses the file, so it creates a different table, which it owns
// itself and which disappears when it exits. The port keeps a new agent from colliding with one that is still exiting.
func (t *Tables) PinnedName(table string) string {
	return fmt.Sprintf("%s%s%d ", table, pinnedInfix, t.port)
}

// IsPinnedCopy reports whether name is that of any process's pinned copy of table.
func IsPinnedCopy(name, table string) bool {
	return strings.HasPrefix(name, table+pinnedInfix) && strings.HasSuffix(name, " ")
}

// Apply changes the shared tables and their pinned copies atomically.
func (t *Tables) Apply(f Transaction) error { return t.write(t.pinned, f) }

// ApplyShared changes the shared tables only.
func (t *Tables) ApplyShared(f Transaction) error { return t.write(false, f) }

// Delete adds the deletion of a table to a transaction. The table need not exist.
func Delete(c *nftables.Conn, table *nftables.Table) {
	c.AddTable(table)
	c.DelTable(table)
}

func (t *Tables) write(pin bool, f Transaction) error {
	batch, err := encode(f)
	if err != nil || len(batch) == 0 {
		return err
	}
	if pin {
		end := len(batch) - 1
		copies := slices.Clone(batch[1:end]) // without the markers that begin and end the batch
		for i := range copies {
			if copies[i].Data, err = t.retarget(copies[i]); err != nil {
				return err
			}
		}
		batch = slices.Insert(batch, end, copies...)
	}
	var raw []byte
	for _, m := range batch {
		m.Header.Flags &^= netlink.Acknowledge | netlink.Echo
		m.Header.Length = uint32(unix.NLMSG_HDRLEN + len(m.Data))
		b, err := m.MarshalBinary()
		if err != nil {
			return err
		}
		raw = append(raw, b...)
	}
	return t.commit(raw)
}

// encode returns a transaction's messages without sending them. The library's dial hook is its only way to hand out what it has encoded.
func encode(f Transaction) ([]netlink.Message, error) {
	var batch []netlink.Message
	c, err := nftables.New(nftables.WithTestDial(func(sent []netlink.Message) ([]netlink.Message, error) {
		batch = append(batch, sent...)
		return nil, io.EOF // no reply
	}))
	if err != nil {
		return nil, err
	}
	if err := f(c); err != nil {
		return nil, err
	}
	err = c.Flush()
	for i := 0; i < len(batch) && err == nil; i++ {
		batch[i].Data, err = declareIntegerKey(batch[i])
	}
	return batch, err
}

// retarget returns the payload of a message, addressed to the pinned copy of its table.
func (t *Tables) retarget(m netlink.Message) ([]byte, error) {
	attributes, err := netlink.UnmarshalAttributes(m.Data[headerSize:])
	if err != nil {
		return nil, err
	}
	for i, a := range attributes {
		switch {
		case a.Type == tableAttribute:
			attributes[i] = netlink.Attribute{Type: a.Type, Data: []byte(t.PinnedName(unix.ByteSliceToString(a.Data)) + "\x00")}
		case a.Type == unix.NFTA_TABLE_FLAGS && m.Header.Type == newTable:
			attributes[i].Data = binary.BigEndian.AppendUint32(nil, ownerFlag)
		}
	}
	raw, err := netlink.MarshalAttributes(attributes)
	return slices.Concat(m.Data[:headerSize], raw), err
}

// commit sends a batch and returns its first error. The kernel processes the batch inside the send call and replies only with errors, so
// draining the socket leaves it clean for the next batch.
func (t *Tables) commit(batch []byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := unix.Sendto(t.fd, batch, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return fmt.Errorf("sending to nftables: %w", err)
	}
	var first error
	var reply [unix.NLMSG_HDRLEN + 4]byte
	for {
		n, _, err := unix.Recvfrom(t.fd, reply[:], unix.MSG_DONTWAIT)
		switch {
		case errors.Is(err, unix.EAGAIN):
			return first
		case errors.Is(err, unix.ENOBUFS): // more errors than the socket holds; the earliest are still queued
			first = err
		case err != nil:
			return fmt.Errorf("receiving from nftables: %w", err)
		case n == len(reply) && (first == nil || errors.Is(first, unix.ENOBUFS)):
			first = unix.Errno(-binary.NativeEndian.Uint32(reply[unix.NLMSG_HDRLEN:]))
		}
	}
}
