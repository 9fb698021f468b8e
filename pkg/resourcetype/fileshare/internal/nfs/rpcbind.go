package nfs

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	rpcbindSocket                  = "/run/rpcbind.sock"
	rpcbindProgram, rpcbindVersion = 100000, 3
	// rpcbindTimeout bounds the wait for rpcbind's answer, and for another server's registration.
	rpcbindTimeout = 2 * time.Second
	// The server logs initialized after it has registered with rpcbind.
	initialized, registrationTimeout = "NFS SERVER INITIALIZED", 10 * time.Second
)

var errNoRpcbind = errors.New("NFSv3 needs rpcbind, which does not answer on " + rpcbindSocket + ": install it and run systemctl enable --now rpcbind")

// rpcbindAnswers decides whether NFSv3 is enabled. Ganesha exits if it cannot register NFSv3, and cannot enable it by a reload.
func rpcbindAnswers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, rpcbindTimeout)
	defer cancel()
	c, err := dial(ctx, &net.Dialer{}, "unix", rpcbindSocket)
	if err != nil {
		return false
	}
	defer c.close()
	_, err = c.call(rpcbindProgram, rpcbindVersion, 0, nil)
	return err == nil
}

// awaitRegistration waits until NFSv3 clients can find the server, which answers NFSv4 before that. It gives up silently, because
// the log may be unwritable.
func awaitRegistration(ctx context.Context, logPath string, offset int64) {
	ctx, cancel := context.WithTimeout(ctx, registrationTimeout)
	defer cancel()
	for !logged(logPath, offset, initialized) {
		if tick.Sleep(ctx, poll) != nil {
			return
		}
	}
}

func portIsFree(ctx context.Context, address netip.Addr, port uint16) bool {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", netip.AddrPortFrom(address, port).String())
	return err == nil && listener.Close() == nil
}

// lockRpcbind lets the servers of a host start one at a time. Each replaces the entries in rpcbind, and exits if another has added
// its own in between. A server that hangs on its disk holds up the others for rpcbindTimeout at most.
func lockRpcbind(ctx context.Context, srv *backend.Server) (unlock func()) {
	ctx, cancel := context.WithTimeout(ctx, rpcbindTimeout)
	defer cancel()
	unlock, err := durable.LockDir(ctx, filepath.Dir(srv.LogPath)) // common to all servers
	if err != nil {
		return func() {}
	}
	return unlock
}
