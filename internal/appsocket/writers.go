package appsocket

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/quorate/quorate/internal/sharedwriters"
	"github.com/quorate/quorate/pkg/reservation"
)

const (
	// writersWait is how long a request for the writers waits for a list, or for a different one.
	writersWait = 20 * time.Second
	// writersPoll and writersRetry are the pauses after an unchanged list and after an error. A new view ends them.
	writersPoll  = time.Second
	writersRetry = 200 * time.Millisecond
)

// ErrNoSuchDisk is what Options.Writers returns for a name that the application may not ask about.
var ErrNoSuchDisk = errors.New("name a PhysicalDisk with sharedWriters that is in this resource's dependsOn")

// Writers is the reply to GET /v1/disks/NAME/writers.
type Writers struct {
	Self reservation.Key `json:"self"`
	// Version is the same for equal lists, on every node.
	Version string                 `json:"version"`
	Writers []sharedwriters.Writer `json:"writers"`
}

func (e *Endpoint) getWriters(w http.ResponseWriter, r *http.Request) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // its expiry would cancel the request
	deadline := time.Now().Add(writersWait)
	for {
		viewChanged := e.opts.NextView()
		list, err := e.opts.Writers(r.Context(), r.PathValue("name"))
		list.Version = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, list.Writers)))
		expired := time.Now().After(deadline) || r.Context().Err() != nil
		pause := writersPoll
		switch {
		case errors.Is(err, ErrNoSuchDisk):
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		case err != nil && expired:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		case err != nil:
			pause = writersRetry
		case expired || list.Version != r.URL.Query().Get("known"):
			writeJSON(w, list)
			return
		}
		select {
		case <-viewChanged:
		case <-time.After(pause):
		case <-r.Context().Done():
		}
	}
}
