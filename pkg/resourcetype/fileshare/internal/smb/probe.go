package smb

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// Constants of SMB 2, from [MS-SMB2].
const (
	protocolID = "\xfeSMB"
	headerSize = 64
	dialect202 = 0x0202

	commandNegotiate    = 0
	commandSessionSetup = 1
	commandTreeConnect  = 3

	statusSuccess        = 0
	statusPending        = 0x00000103
	statusMoreProcessing = 0xC0000016
	statusAccessDenied   = 0xC0000022
	statusBadNetworkName = 0xC00000CC

	// maxResponse is far above the size of a response to any of these commands.
	maxResponse = 1 << 16
)

// Constants of NTLM, from [MS-NLMP].
const (
	ntlmSignature = "NTLMSSP\x00"
	// ntlmFlags are NEGOTIATE_UNICODE, NEGOTIATE_NTLM and ANONYMOUS.
	ntlmFlags = 0x00000a01
)

var le = binary.LittleEndian

// probeAddress returns an address on which the server listens and which this host still has.
func probeAddress(srv *backend.Server) (netip.Addr, error) {
	for _, addr := range srv.Listening {
		if slices.Contains(srv.Addresses, addr) {
			return addr, nil
		}
	}
	return netip.Addr{}, errors.New("this host has none of the addresses on which the SMB server listens")
}

func probeAll(ctx context.Context, addresses []netip.Addr) error {
	for _, addr := range addresses {
		if err := probeServer(ctx, addr); err != nil {
			return err
		}
	}
	return nil
}

// probeServer negotiates a dialect, for which smbd must accept a connection and start a process.
func probeServer(ctx context.Context, addr netip.Addr) error {
	return converse(ctx, addr, (*conversation).negotiate)
}

// probeShare checks that the server knows a share. It needs no account and no domain controller.
func probeShare(ctx context.Context, addr netip.Addr, name string) error {
	return converse(ctx, addr, (*conversation).negotiate, (*conversation).logOn, func(c *conversation) error {
		return c.findShare(addr, name)
	})
}

func converse(ctx context.Context, addr netip.Addr, steps ...func(*conversation) error) error {
	server := netip.AddrPortFrom(addr, port)
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", server.String())
	if err != nil {
		return fmt.Errorf("connecting to the SMB server: %w", err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	c := &conversation{conn: conn}
	for _, step := range steps {
		if err := step(c); err != nil {
			if ctx.Err() != nil {
				err = fmt.Errorf("no response: %w", context.Cause(ctx))
			}
			return fmt.Errorf("SMB server at %s: %w", server, err)
		}
	}
	return nil
}

// conversation is a connection to an SMB server.
type conversation struct {
	conn               io.ReadWriter
	messageID, session uint64
}

func (c *conversation) negotiate() error {
	body := make([]byte, 38)
	le.PutUint16(body[0:], 36) // structure size
	le.PutUint16(body[2:], 1)  // number of dialects
	le.PutUint16(body[4:], 1)  // signing enabled
	le.PutUint16(body[36:], dialect202)
	return c.expect("NEGOTIATE", commandNegotiate, body, statusSuccess)
}

// logOn starts an anonymous session, with NTLM messages whose fields are all empty.
func (c *conversation) logOn() error {
	setup := func(messageType uint32, size, flagsOffset int) []byte {
		const fixed = 24
		body := make([]byte, fixed+size)
		le.PutUint16(body[0:], fixed+1) // structure size
		body[3] = 1                     // signing enabled
		le.PutUint16(body[12:], headerSize+fixed)
		le.PutUint16(body[14:], uint16(size))
		token := body[fixed:]
		copy(token, ntlmSignature)
		le.PutUint32(token[8:], messageType)
		le.PutUint32(token[flagsOffset:], ntlmFlags)
		return body
	}
	if err := c.expect("SESSION_SETUP", commandSessionSetup, setup(1, 32, 12), statusMoreProcessing); err != nil {
		return err
	}
	return c.expect("SESSION_SETUP", commandSessionSetup, setup(3, 64, 60), statusSuccess)
}

// findShare connects to a share. Samba looks the name up before it checks access, so a refusal proves that the share exists.
func (c *conversation) findShare(addr netip.Addr, name string) error {
	const fixed = 8
	path := encodeUTF16(`\\` + addr.String() + `\` + name)
	body := make([]byte, fixed)
	le.PutUint16(body[0:], fixed+1) // structure size
	le.PutUint16(body[4:], headerSize+fixed)
	le.PutUint16(body[6:], uint16(len(path)))
	switch status, err := c.call(commandTreeConnect, append(body, path...)); {
	case err != nil:
		return fmt.Errorf("TREE_CONNECT: %w", err)
	case status == statusBadNetworkName:
		return fmt.Errorf("it does not serve the share %q", name)
	case status != statusSuccess && status != statusAccessDenied:
		return fmt.Errorf("TREE_CONNECT to %q failed with status %#08x", name, status)
	}
	return nil
}

func (c *conversation) expect(name string, command uint16, body []byte, want uint32) error {
	status, err := c.call(command, body)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if status != want {
		return fmt.Errorf("%s failed with status %#08x", name, status)
	}
	return nil
}

// call sends a request and returns the status of its final response.
func (c *conversation) call(command uint16, body []byte) (uint32, error) {
	header := make([]byte, headerSize)
	copy(header, protocolID)
	le.PutUint16(header[4:], headerSize)
	le.PutUint16(header[12:], command)
	le.PutUint16(header[14:], 1) // credits requested
	le.PutUint64(header[24:], c.messageID)
	le.PutUint64(header[40:], c.session)
	c.messageID++
	length := binary.BigEndian.AppendUint32(nil, uint32(headerSize+len(body)))
	if _, err := c.conn.Write(slices.Concat(length, header, body)); err != nil {
		return 0, err
	}
	for {
		response, err := c.receive()
		if err != nil {
			return 0, err
		}
		if !bytes.HasPrefix(response, []byte(protocolID)) || le.Uint16(response[12:]) != command {
			return 0, errors.New("the response is not SMB 2, or is for another command")
		}
		if status := le.Uint32(response[8:]); status != statusPending {
			c.session = le.Uint64(response[40:])
			return status, nil
		}
	}
}

func (c *conversation) receive() ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(c.conn, length[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size < headerSize || size > maxResponse {
		return nil, fmt.Errorf("the response has the invalid length %d", size)
	}
	response := make([]byte, size)
	_, err := io.ReadFull(c.conn, response)
	return response, err
}
