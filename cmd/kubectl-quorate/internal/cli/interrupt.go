package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// InterruptGrace is how long a command may take to return by itself after a signal, such as to print a summary or restore the terminal.
const InterruptGrace = 500 * time.Millisecond

// Interruptible runs a command so that Ctrl-C and SIGTERM end it whatever it is doing, and returns the exit code. The caller must then
// exit, because run may not have returned.
//
// A signal cancels the context. A command that has not returned after InterruptGrace is abandoned, with the exit code 128 plus the
// signal's number. The exception is a command that has asked the API server for a change or called [Env.DelayExit]: it may have to
// undo its work, as a drill does, so only a later signal abandons it.
func (env *Env) Interruptible(stderr io.Writer, run func(context.Context) int) int {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	return env.changes.supervise(signals, stderr, run)
}

// DelayExit makes the first signal wait for the command to return. Call it before creating a file that must not be left incomplete.
func (env *Env) DelayExit() { env.changes.requested.Store(true) }

// changeRecord records whether a command may have changed the cluster or a file.
type changeRecord struct{ requested atomic.Bool }

func (r *changeRecord) supervise(signals <-chan os.Signal, stderr io.Writer, run func(context.Context) int) int {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	returned := make(chan int, 1)
	go func() { returned <- run(ctx) }()
	for first := true; ; first = false {
		var received os.Signal
		select {
		case code := <-returned:
			return code
		case received = <-signals:
		}
		cancel()
		select {
		case code := <-returned:
			return code
		case <-time.After(InterruptGrace):
		}
		if !first || !r.requested.Load() {
			number, _ := received.(syscall.Signal)
			return 128 + int(number)
		}
		// Signals during the grace period count as one: timeout(1) signals both its child and its process group.
		for len(signals) > 0 {
			<-signals
		}
		// In the background, because a full pipe must not block the second signal.
		go func() { _, _ = fmt.Fprintln(stderr, "quorate: cleaning up; a second interrupt exits without waiting") }()
	}
}

// wrap returns a transport that reports to the record.
func (r *changeRecord) wrap(next http.RoundTripper) http.RoundTripper {
	return &changeTransport{next: next, record: r}
}

type changeTransport struct {
	next   http.RoundTripper
	record *changeRecord
}

// RoundTrip implements http.RoundTripper. Dry runs and reviews of the user's identity or permissions change nothing.
func (t *changeTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	path := request.URL.Path
	review := strings.Contains(path, "/apis/authorization.k8s.io/") || strings.Contains(path, "/apis/authentication.k8s.io/")
	if request.Method != http.MethodGet && !review && !request.URL.Query().Has("dryRun") && !dryDelete(request) {
		t.record.requested.Store(true)
	}
	return t.next.RoundTrip(request)
}

// dryDelete reports whether the request is the dry run of a deletion, which has its options in the body.
func dryDelete(request *http.Request) bool {
	if request.Method != http.MethodDelete || request.GetBody == nil {
		return false
	}
	body, err := request.GetBody()
	if err != nil {
		return false
	}
	defer body.Close()
	options, err := io.ReadAll(body)
	return err == nil && strings.Contains(string(options), `"dryRun":["All"]`)
}

// WrappedRoundTripper lets client-go reach the underlying transport.
func (t *changeTransport) WrappedRoundTripper() http.RoundTripper { return t.next }
