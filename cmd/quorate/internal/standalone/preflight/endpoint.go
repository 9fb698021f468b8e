package preflight

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"
)

const (
	// connectTimeout bounds a TCP connection's set-up, and again its greeting.
	connectTimeout = 5 * time.Second
	// A UDP probe is sent udpTries times, udpInterval apart.
	udpTries    = 10
	udpInterval = 300 * time.Millisecond
)

// endpoint answers the other servers' probes on the heartbeat port, and sends this server's.
type endpoint struct {
	name, port string
	token      secret
	tls        *tls.Config
	// joins receives the servers that ask to take part. It is nil unless this server leads.
	joins chan *connection
}

// listen serves until ctx ends.
func (s *Server) listen(ctx context.Context, token secret, joins chan *connection) (*endpoint, error) {
	config, err := token.tlsConfig()
	if err != nil {
		return nil, err
	}
	e := &endpoint{name: s.Name, port: strconv.Itoa(s.Port), token: token, tls: config, joins: joins}
	address := net.JoinHostPort(s.bind, e.port)
	var listener net.ListenConfig
	tcp, err := listener.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, e.portError(err)
	}
	context.AfterFunc(ctx, func() { _ = tcp.Close() })
	udp, err := listener.ListenPacket(ctx, "udp", address)
	if err != nil {
		return nil, e.portError(err)
	}
	context.AfterFunc(ctx, func() { _ = udp.Close() })
	go e.accept(ctx, tcp)
	go e.echo(udp)
	return e, nil
}

func (e *endpoint) portError(err error) error {
	return fmt.Errorf("port %s is not free; stop the program that `ss -lntup` shows for it: %w", e.port, err)
}

func (e *endpoint) accept(ctx context.Context, listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go e.admit(ctx, conn)
	}
}

func (e *endpoint) admit(ctx context.Context, conn net.Conn) {
	c, err := greet(tls.Server(conn, e.tls), hello{Version: protocolVersion, Name: e.name}, connectTimeout)
	if err != nil {
		return
	}
	if !c.peer.Joins || e.joins == nil {
		_ = c.Close()
		return
	}
	context.AfterFunc(ctx, func() { _ = c.Close() })
	select {
	case e.joins <- c:
	case <-ctx.Done():
	}
}

// echo answers only probes that were made with the token.
func (e *endpoint) echo(socket net.PacketConn) {
	ping, pong := e.token.derive("ping"), e.token.derive("pong "+e.name)
	buffer := make([]byte, len(ping))
	for {
		n, from, err := socket.ReadFrom(buffer)
		if err != nil {
			return
		}
		if bytes.Equal(buffer[:n], ping) {
			_, _ = socket.WriteTo(pong, from) // the sender reports a lost answer
		}
	}
}

// dial connects to another server. from may be empty.
func (e *endpoint) dial(ctx context.Context, from, to string, joins bool) (*connection, error) {
	dialer := net.Dialer{Timeout: connectTimeout, LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(to, e.port))
	if err != nil {
		return nil, err
	}
	return greet(tls.Client(conn, e.tls), hello{Version: protocolVersion, Name: e.name, Joins: joins}, connectTimeout)
}

// probe fills in the results of the links.
func (e *endpoint) probe(ctx context.Context, links []link) {
	var probes sync.WaitGroup
	for i := range links {
		l := &links[i]
		probes.Go(func() { l.TCP = e.reachesTCP(ctx, l) })
		probes.Go(func() { l.UDP = e.reachesUDP(ctx, l) })
	}
	probes.Wait()
}

func (e *endpoint) reachesTCP(ctx context.Context, l *link) bool {
	c, err := e.dial(ctx, l.From, l.To, false)
	if err != nil {
		return false
	}
	_ = c.Close()
	return c.peer.Name == l.Peer
}

func (e *endpoint) reachesUDP(ctx context.Context, l *link) bool {
	to, err := net.ResolveUDPAddr("udp", net.JoinHostPort(l.To, e.port))
	if err != nil {
		return false
	}
	var listener net.ListenConfig
	socket, err := listener.ListenPacket(ctx, "udp", net.JoinHostPort(l.From, "0"))
	if err != nil {
		return false
	}
	defer func() { _ = socket.Close() }()
	pong := e.token.derive("pong " + l.Peer)
	buffer := make([]byte, len(pong))
	for range udpTries {
		_, _ = socket.WriteTo(e.token.derive("ping"), to) // a probe that was not sent gets no answer
		_ = socket.SetReadDeadline(time.Now().Add(udpInterval))
		if n, _, err := socket.ReadFrom(buffer); err == nil && bytes.Equal(buffer[:n], pong) {
			return true
		}
	}
	return false
}
