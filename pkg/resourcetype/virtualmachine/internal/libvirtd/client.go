// Package libvirtd makes the calls to the host's libvirt that a virtual machine needs. Every call ends with its
// context, even if libvirt hangs.
package libvirtd

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/digitalocean/go-libvirt"
	"github.com/digitalocean/go-libvirt/socket/dialers"
)

// RunDirectory holds libvirt's sockets and the process ids of its domains.
const RunDirectory = "/run/libvirt"

// ErrUnavailable means that libvirt is not running, has hung or has dropped the connection.
var ErrUnavailable = errors.New("libvirt does not answer")

// Client connects to libvirt anew for each call, so that a restart of libvirt needs no recovery.
type Client struct {
	// Sockets are tried in order.
	Sockets []string
}

// Local returns a client of the host's libvirtd, or of virtqemud where the daemon is split.
func Local() *Client {
	return &Client{Sockets: []string{RunDirectory + "/libvirt-sock", RunDirectory + "/virtqemud-sock"}}
}

func (c *Client) dial(ctx context.Context) (net.Conn, error) {
	var first error
	for _, socket := range c.Sockets {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
		if err == nil {
			return conn, nil
		}
		if first == nil {
			first = err
		}
	}
	return nil, fmt.Errorf("%w: %w", ErrUnavailable, first)
}

// session runs f on one connection.
func (c *Client) session(ctx context.Context, f func(*libvirt.Libvirt) error) error {
	conn, err := c.dial(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	// The library's calls take no context. They return when the connection closes.
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	l := libvirt.NewWithDialer(dialers.NewAlreadyConnected(conn))
	err = l.ConnectToURI(libvirt.QEMUSystem)
	connected := err == nil
	if connected {
		err = f(l)
		_ = l.ConnectClose() // without it, libvirt logs an error for each connection
	}
	_, refused := errors.AsType[libvirt.Error](err)
	_, broken := errors.AsType[*net.OpError](err)
	switch {
	case err == nil, refused && connected:
		return err
	case ctx.Err() != nil:
		return fmt.Errorf("%w: %w", ErrUnavailable, context.Cause(ctx))
	case !connected, broken, errors.Is(err, libvirt.ErrInterrupted):
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return err
}

// onDomain runs f on the domain with a UUID.
func (c *Client) onDomain(ctx context.Context, uuid string, f func(*libvirt.Libvirt, libvirt.Domain) error) error {
	var id libvirt.UUID
	raw, err := hex.DecodeString(strings.ReplaceAll(uuid, "-", ""))
	if err != nil || len(raw) != len(id) {
		return fmt.Errorf("%q is not a UUID", uuid)
	}
	copy(id[:], raw)
	return c.session(ctx, func(l *libvirt.Libvirt) error {
		domain, err := l.DomainLookupByUUID(id)
		if err != nil {
			return err
		}
		return f(l, domain)
	})
}

func optional(value string) libvirt.OptString {
	if value == "" {
		return nil
	}
	return libvirt.OptString{value}
}
