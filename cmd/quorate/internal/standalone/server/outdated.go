package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/position"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/apiservers"
)

// outdatedMarker exists while the last start on this host has refused the data.
var outdatedMarker = filepath.Join(RunDir, "outdated")

// Outdated reports whether this host has refused data that went back.
func Outdated() bool {
	_, err := os.Stat(outdatedMarker)
	return err == nil
}

// AcceptOutdated lets this host serve data that went back, until withdraw is called or the process exits.
func AcceptOutdated(ctx context.Context) (withdraw func(), err error) { return lock(ctx, acceptLock) }

// readSeen calls Seen while etcd starts.
func (s *Server) readSeen(ctx context.Context) <-chan position.Position {
	seen := make(chan position.Position, 1)
	go func() {
		defer close(seen)
		if s.Seen == nil {
			return
		}
		p, err := s.Seen(ctx)
		if err != nil { // the repair of that copy may need the API
			s.log.Error("Failed to read a copy of the API's data; older data may go unnoticed", "error", err)
		}
		seen <- p
	}()
	return seen
}

// checkCurrent returns nil once the data may be served (O68). It must precede the API server: the agents would stop
// what old data lacks, and each write would bring the revision closer to the one that the hosts have seen.
func (s *Server) checkCurrent(ctx context.Context, etcd etcdClient, seen position.Position) error {
	var stored position.Position
	err := await(ctx, func(ctx context.Context) (err error) {
		stored, err = etcd.position(ctx, s.settings.Cluster)
		return err
	})
	if err != nil {
		return err
	}
	if stored.Before(seen) {
		s.log.Error("The API's data went back", "stored", stored, "seen", seen)
		if err := s.awaitDecision(ctx); err != nil {
			return err
		}
		if err := etcd.beginHistory(ctx, s.settings.Cluster, max(time.Now().Unix(), seen.History+1)); err != nil {
			return err
		}
	}
	return os.RemoveAll(outdatedMarker)
}

// awaitDecision tells every client why there is no API. It returns nil if an operator accepts the data.
func (s *Server) awaitDecision(ctx context.Context) error {
	refusal := fmt.Errorf("the API's data on %[1]s is older than what the hosts have seen, so it is not served; "+
		"workloads keep running. On %[1]s, run `quorate control-plane roll-forward` to return to the newest state, "+
		"or `quorate control-plane accept-old` to stop and revert all that is newer", s.Node)
	s.log.Error(refusal.Error())
	if err := os.WriteFile(outdatedMarker, nil, 0o600); err != nil {
		return errors.Join(refusal, err)
	}
	notice := &http.Server{
		Addr: ":" + strconv.Itoa(objects.APIPort), Handler: apiservers.Refuse(refusal.Error()),
		ReadTimeout: 10 * time.Second, ErrorLog: log.New(io.Discard, "", 0),
	}
	defer func() { _ = notice.Close() }()
	go func() {
		err := notice.ListenAndServeTLS(s.pki.ServingFile(), s.pki.ServingFile())
		if !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("Failed to listen; clients will not see why the API is down", "error", err)
		}
	}()
	for !held(acceptLock) {
		if held(wantedLock) || tick.Sleep(ctx, 250*time.Millisecond) != nil {
			return errors.Join(refusal, context.Cause(ctx))
		}
	}
	return nil
}
