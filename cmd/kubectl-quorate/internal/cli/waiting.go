package cli

import (
	"net/http"
	"sync"
	"time"
)

// waitNoticeDelay is how long a command waits silently for the API server's first response.
const waitNoticeDelay = 3 * time.Second

// waitNotice tells the user, once, that the API server has not responded yet. client-go retries a failed connection for
// many seconds, and waits indefinitely for a server that accepts the connection and then hangs.
type waitNotice struct {
	delay time.Duration
	print func(host string)

	mu  sync.Mutex
	due time.Time
	// done is set by the first response, or by the notice.
	done bool
}

// wrap returns a transport that reports to the notice.
func (w *waitNotice) wrap(next http.RoundTripper) http.RoundTripper {
	return &noticeTransport{next: next, notice: w}
}

// begin starts waiting for one request. The caller ends the wait with the returned function.
func (w *waitNotice) begin(host string) (end func(answered bool)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.done {
		return func(bool) {}
	}
	if w.due.IsZero() {
		w.due = time.Now().Add(w.delay)
	}
	pending := true
	timer := time.AfterFunc(time.Until(w.due), func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if pending && !w.done {
			w.done = true
			w.print(host)
		}
	})
	return func(answered bool) {
		timer.Stop()
		w.mu.Lock()
		defer w.mu.Unlock()
		pending, w.done = false, w.done || answered
	}
}

type noticeTransport struct {
	next   http.RoundTripper
	notice *waitNotice
}

// RoundTrip implements http.RoundTripper.
func (t *noticeTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	end := t.notice.begin(request.URL.Host)
	response, err := t.next.RoundTrip(request)
	end(err == nil)
	return response, err
}

// WrappedRoundTripper lets client-go reach the underlying transport.
func (t *noticeTransport) WrappedRoundTripper() http.RoundTripper { return t.next }
