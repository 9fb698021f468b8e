package appsocket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"
)

// Limits of one socket. An application that exceeds them delays only itself.
const (
	maxConnections       = 16
	connectionsPerSecond = 100
)

// listener admits the resource's own processes. The socket's mode cannot do that: an application may change its user.
type listener struct {
	*net.UnixListener
	owns  func(pid int) bool
	slots chan struct{}
	limit *rate.Limiter
}

func listen(ctx context.Context, path string, owns func(pid int) bool) (*listener, error) {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var config net.ListenConfig
	raw, err := config.Listen(ctx, "unix", path)
	if err != nil {
		return nil, err
	}
	l := &listener{
		UnixListener: raw.(*net.UnixListener), owns: owns, slots: make(chan struct{}, maxConnections),
		limit: rate.NewLimiter(connectionsPerSecond, connectionsPerSecond),
	}
	l.SetUnlinkOnClose(false) // by then the path may be another listener's
	if err := errors.Join(os.Chmod(path, 0o666), os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o711)); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Accept returns the next connection that is admitted.
func (l *listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.AcceptUnix()
		if err != nil {
			return nil, err
		}
		if peer, err := peerOf(conn); err != nil || peer.Uid != 0 && !l.owns(int(peer.Pid)) {
			refuse(conn, http.StatusForbidden, "this socket belongs to another resource")
			continue
		}
		time.Sleep(l.limit.Reserve().Delay())
		select {
		case l.slots <- struct{}{}:
			return &connection{Conn: conn, release: sync.OnceFunc(func() { <-l.slots })}, nil
		default:
			refuse(conn, http.StatusTooManyRequests, fmt.Sprintf("at most %d connections may be open", maxConnections))
		}
	}
}

func peerOf(conn *net.UnixConn) (peer *unix.Ucred, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	failed := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	return peer, errors.Join(failed, err)
}

// refuse replies without waiting for the request. The reply fits into the empty socket buffer, so the write does not block.
func refuse(conn net.Conn, code int, message string) {
	_, _ = fmt.Fprintf(conn, "HTTP/1.1 %d %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s\n", code, http.StatusText(code), len(message)+1, message)
	_ = conn.Close()
}

// connection frees its slot when it is closed.
type connection struct {
	net.Conn
	release func()
}

func (c *connection) Close() error {
	c.release()
	return c.Conn.Close()
}
