package appsocket

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/printable"
)

// Limits of one request.
const (
	maxRequest  = 4 << 10
	maxMessage  = 256
	readTimeout = 5 * time.Second
	// longestWait is how long GET /v1/notice waits.
	longestWait = time.Minute
)

// Values of the field status in a health report.
const (
	healthHealthy  = "healthy"
	healthDegraded = "degraded"
	healthFailed   = "failed"
)

// report is an application's account of its health.
type report struct{ status, message string }

func (r report) String() string {
	return strings.TrimSuffix(fmt.Sprintf("the application reports %s: %s", r.status, r.message), ": ")
}

func (e *Endpoint) newServer(ctx context.Context) *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/status", e.getStatus)
	mux.HandleFunc("POST /v1/health", e.postHealth)
	mux.HandleFunc("GET /v1/notice", e.getNotice)
	mux.HandleFunc("POST /v1/prepared", e.postPrepared)
	mux.HandleFunc("GET /v1/disks/{name}/writers", e.getWriters)
	server := &http.Server{
		Handler: http.MaxBytesHandler(mux, maxRequest), MaxHeaderBytes: maxRequest, ReadTimeout: readTimeout,
		WriteTimeout: longestWait + readTimeout, ErrorLog: log.New(io.Discard, "", 0),
		BaseContext: func(net.Listener) context.Context { return ctx }, // ends the waits for a notice
	}
	server.SetKeepAlivesEnabled(false) // so that the limit on connections also limits requests
	return server
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // it fails only if the application has gone
}

func (e *Endpoint) getStatus(w http.ResponseWriter, _ *http.Request) {
	status := e.opts.Status()
	status.Notice, _ = e.notice()
	writeJSON(w, status)
}

func (e *Endpoint) postHealth(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, fmt.Sprintf("send at most %d bytes within %s", maxRequest, readTimeout), http.StatusRequestEntityTooLarge)
		return
	}
	health, err := parseReport(body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	quorate := e.opts.Status().Quorate
	e.mu.Lock()
	e.health, e.heard, e.withoutLease = health, time.Now(), !quorate
	e.mu.Unlock()
	if health.status == healthFailed {
		e.alert() // other changes wait for the next tick, which limits the writes to the resource's status
	}
	w.WriteHeader(http.StatusNoContent)
}

// parseReport reads a form. It skips a malformed message, because that must not cost a healthy application its report.
func parseReport(body []byte) (report, error) {
	form, _ := url.ParseQuery(strings.TrimSpace(string(body)))
	status := form["status"]
	if len(status) != 1 || status[0] != healthHealthy && status[0] != healthDegraded && status[0] != healthFailed {
		return report{}, fmt.Errorf("send a form with one of status=%s, status=%s and status=%s", healthHealthy, healthDegraded, healthFailed)
	}
	return report{status: status[0], message: fmt.Sprintf("%.*s", maxMessage, printable.Line(form.Get("message")))}, nil
}

func (e *Endpoint) getNotice(w http.ResponseWriter, r *http.Request) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // its expiry would cancel the request
	timeout := time.NewTimer(longestWait)
	defer timeout.Stop()
	for {
		notice, changed := e.notice()
		if notice != nil {
			writeJSON(w, notice)
			return
		}
		select {
		case <-changed:
			continue
		case <-timeout.C:
		case <-r.Context().Done():
		}
		// An error status, so that a script cannot mistake it for a notice.
		http.Error(w, "no stop is planned", http.StatusNotFound)
		return
	}
}

func (e *Endpoint) postPrepared(w http.ResponseWriter, _ *http.Request) {
	e.mu.Lock()
	announced := e.reason != ""
	e.setNotice(e.reason, time.Time{})
	e.mu.Unlock()
	if !announced {
		http.Error(w, "no stop is planned", http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
