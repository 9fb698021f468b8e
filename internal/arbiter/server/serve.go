package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/durable"
)

const (
	// maxConnections bounds memory. Further clients wait until a connection closes.
	maxConnections = 128
	maxHeaderBytes = 4 << 10
	// headerTimeout also bounds the TLS handshake.
	headerTimeout  = 5 * time.Second
	requestTimeout = 30 * time.Second
	idleTimeout    = 20 * time.Second
	// lockTimeout gives the previous server time to exit.
	lockTimeout = time.Second
)

// Serve answers requests until ctx ends, and closes the listener.
func Serve(ctx context.Context, listener net.Listener, dir Directory, log *slog.Logger) error {
	defer func() { _ = listener.Close() }()
	waiting, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	unlock, err := durable.LockDir(waiting, string(dir))
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("another quorate-arbiter is serving this directory")
	} else if err != nil {
		return err
	}
	defer unlock()
	identity, err := dir.Identity(ctx)
	if err != nil {
		return err
	}
	config := &tls.Config{
		MinVersion:             tls.VersionTLS13,
		SessionTicketsDisabled: true,
		GetCertificate:         func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) { return dir.Identity(hello.Context()) },
	}
	server := &http.Server{
		Handler:           NewHandler(dir, log),
		MaxHeaderBytes:    maxHeaderBytes,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       requestTimeout,
		WriteTimeout:      requestTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelWarn),
	}
	log.Info("Serving", "address", listener.Addr(), "fingerprint", arbiter.Fingerprint(identity.Leaf))
	// A write that is still under way must end before another server gets the lock.
	var connections sync.WaitGroup
	defer connections.Wait()
	server.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
		if state == http.StateClosed {
			connections.Done()
		}
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	context.AfterFunc(ctx, func() { _ = server.Close() })
	err = server.Serve(tls.NewListener(netutil.LimitListener(listener, maxConnections), config))
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("accepting connections: %w", err)
}
