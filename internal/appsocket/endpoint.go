// Package appsocket serves the HTTP API of cluster-aware applications, on one Unix socket for each resource. The API is specified in
// docs/resources/cluster-aware-applications.md.
package appsocket

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/go-logr/logr"
)

const (
	// tickInterval is how often an endpoint restores a deleted socket and has the application's health evaluated.
	tickInterval = 500 * time.Millisecond
	// recoveryTime is the least time that an application gets to withdraw a failure that it reported while the node had no lease.
	recoveryTime = 10 * time.Second
)

// Reasons of a Notice.
const (
	ReasonMove = "Move"
	ReasonStop = "Stop"
)

// Status is the reply to GET /v1/status.
type Status struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	Group     string `json:"group"`
	Resource  string `json:"resource"`
	Owner     string `json:"owner"`
	Epoch     uint64 `json:"epoch"`
	State     string `json:"state"`
	// Quorate is true while the owner holds its lease.
	Quorate bool    `json:"quorate"`
	Notice  *Notice `json:"notice,omitempty"`
}

// Notice announces that the resource is about to be stopped.
type Notice struct {
	Reason string `json:"reason"`
	// SecondsLeft is how much longer the stop waits for the application.
	SecondsLeft float64 `json:"secondsLeft"`
}

// Options configure an Endpoint. The callbacks are called without any lock of the Endpoint.
type Options struct {
	// Path of the socket. Its directory belongs to the Endpoint.
	Path string
	// Status returns the current status, without the notice.
	Status func() Status
	// Owns reports whether a process belongs to the resource. Only such processes, and root, may connect.
	Owns func(pid int) bool
	// Writers fences the lost writers of a disk, and lists the others. NextView returns a channel that the next view closes.
	Writers  func(ctx context.Context, disk string) (Writers, error)
	NextView func() <-chan struct{}
	Log      logr.Logger
}

// Endpoint is the socket of one resource. Its methods may be called concurrently, and only AwaitPrepared blocks.
type Endpoint struct {
	opts   Options
	server *http.Server
	cancel context.CancelFunc
	alerts chan struct{}

	mu     sync.Mutex
	closed bool
	// listener is nil while there is no working socket.
	listener  *listener
	listenErr error
	health    report
	// withoutLease is true if the last report arrived while the node had no lease. The node's virtual IPs are silent then.
	withoutLease bool
	// heard is the time of the last report, or the time since which the application has been able to send one.
	heard time.Time
	// reason is empty without a notice. The stop waits until deadline.
	reason   string
	deadline time.Time
	// changed is closed and replaced when the notice changes.
	changed chan struct{}
}

// Open starts to serve. If the socket cannot be created, the Endpoint keeps trying and Health reports the problem.
func Open(ctx context.Context, opts Options) *Endpoint {
	e := &Endpoint{opts: opts, alerts: make(chan struct{}, 1), changed: make(chan struct{})}
	ctx, e.cancel = context.WithCancel(ctx)
	e.server = e.newServer(ctx)
	e.ensureSocket(ctx)
	go func() {
		tick := time.NewTicker(tickInterval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				e.Close()
				e.drain(context.WithoutCancel(ctx))
				return
			case <-tick.C:
				e.ensureSocket(ctx)
				e.alert()
			}
		}
	}()
	return e
}

// drain lets the requests in progress finish, and then closes all connections. The request that confirms a notice is often among them.
func (e *Endpoint) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	_ = e.server.Shutdown(ctx)
	_ = e.server.Close()
}

// ensureSocket creates the socket unless it exists.
func (e *Endpoint) ensureSocket(ctx context.Context) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	if e.listener != nil {
		if _, err := os.Lstat(e.opts.Path); err == nil {
			return
		}
		_ = e.listener.Close()
	}
	l, err := listen(ctx, e.opts.Path, e.opts.Owns)
	if err != nil && e.listenErr == nil {
		e.opts.Log.Error(err, "Failed to create the socket of a cluster-aware application; retrying")
	}
	e.listener, e.listenErr, e.heard = l, err, time.Now()
	if err == nil {
		go e.serve(l)
	}
}

// serve returns when the listener is closed, or after an error such as ENOMEM. The next tick then creates a new socket.
func (e *Endpoint) serve(l *listener) {
	_ = e.server.Serve(l)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.listener == l {
		e.listener = nil
	}
}

// Close stops serving. The directory stays, because a container may have it mounted when the next agent takes over.
func (e *Endpoint) Close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.listener != nil {
		_ = e.listener.Close()
	}
	e.closed, e.listener = true, nil
	e.cancel()
	e.setNotice("", time.Time{})
}

// Remove deletes the directory of a socket whose resource has stopped.
func Remove(path string) {
	if path != "" {
		_ = os.RemoveAll(filepath.Dir(path)) // the next start reuses what is left
	}
}

// Alerts receives a value whenever Health may have changed.
func (e *Endpoint) Alerts() <-chan struct{} { return e.alerts }

func (e *Endpoint) alert() {
	select {
	case e.alerts <- struct{}{}:
	default:
	}
}

// RestartTimeout gives the application a full timeout for its next report.
func (e *Endpoint) RestartTimeout() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.heard = time.Now()
}

// Health returns an error if the application has reported a failure, or has been silent for longer than a non-zero timeout.
// Silence does not count while a stop is planned, because the application may be busy preparing for it. Without an error, Health
// may return a warning for the resource's status.
func (e *Endpoint) Health(timeout time.Duration) (warning string, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	silence := time.Since(e.heard)
	switch {
	case e.health.status == healthFailed && (!e.withoutLease || silence > max(timeout, recoveryTime)):
		return "", errors.New(e.health.String())
	case e.listenErr != nil:
		return "the application's socket cannot be created: " + e.listenErr.Error(), nil
	case timeout > 0 && silence > timeout && e.reason == "":
		return "", fmt.Errorf("the application has not reported its health within %s", timeout)
	case e.health.status == healthDegraded, e.health.status == healthFailed:
		return e.health.String(), nil
	}
	return "", nil
}

// Announce gives notice of a stop that waits for the application for at most wait. Repeating it can only shorten the wait.
func (e *Endpoint) Announce(reason string, wait time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	deadline := time.Now().Add(wait)
	if e.reason != "" && e.deadline.Before(deadline) {
		deadline = e.deadline
	}
	e.setNotice(reason, deadline)
}

// Retract withdraws the notice, if there is one, and gives the application a full timeout for its next report.
func (e *Endpoint) Retract() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.reason != "" {
		e.heard = time.Now()
	}
	e.setNotice("", time.Time{})
}

func (e *Endpoint) setNotice(reason string, deadline time.Time) {
	if reason != e.reason || !deadline.Equal(e.deadline) {
		e.reason, e.deadline = reason, deadline
		close(e.changed)
		e.changed = make(chan struct{})
	}
}

// notice returns the current notice, if any, and a channel that is closed when it changes.
func (e *Endpoint) notice() (*Notice, <-chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.reason == "" {
		return nil, e.changed
	}
	return &Notice{Reason: e.reason, SecondsLeft: max(0, time.Until(e.deadline)).Truncate(time.Millisecond).Seconds()}, e.changed
}

// Preparing reports whether a stop still has to wait for the application.
func (e *Endpoint) Preparing() bool {
	notice, _ := e.notice()
	return notice != nil && notice.SecondsLeft > 0
}

// AwaitPrepared returns when the application has confirmed the notice, its time is up, the notice is withdrawn, or ctx ends.
func (e *Endpoint) AwaitPrepared(ctx context.Context) {
	for ctx.Err() == nil {
		notice, changed := e.notice()
		if notice == nil || notice.SecondsLeft == 0 {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-time.After(time.Duration(notice.SecondsLeft * float64(time.Second))):
		}
	}
}
