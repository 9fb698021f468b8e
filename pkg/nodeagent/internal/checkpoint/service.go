// Package checkpoint saves the host files that resources name to every node, and restores them on a resource's next owner
// (docs/design/checkpoints.md). It drives one protocol.Machine per resource.
package checkpoint

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/version"
)

const (
	sweepInterval = time.Minute
	// retention is how long a replica outlives its resource, or the resource's list of checkpoints.
	retention = time.Hour
	// stalledAfter is how long a worker may hang in a file system before the next owner stops waiting for its final save.
	stalledAfter = 10 * time.Second
)

// Config configures a Service.
type Config struct {
	Log logr.Logger
	// StateDir and RunDir are the agent's own directories, which no checkpoint may include.
	StateDir, RunDir string
	// Now returns the time since boot.
	Now      func() time.Duration
	Snapshot func() *state.Snapshot
	// Send sends a message to a peer's Receive on a best-effort basis, without blocking.
	Send func(to model.NodeID, key string, data []byte)
	// Wanted returns the identities of the resources that have checkpoints, or nil if the API server cannot say so now.
	Wanted func() map[string]bool
	// OnStatusChange is called when Status has a new result for the resource.
	OnStatusChange func(kube.Key)
	OnWait         state.WaitFunc
	// Witness returns a place on the witness (O48). It may be nil.
	Witness func(key string, onChange func()) protocol.Witness
}

// Service handles the checkpoints on one host. It implements monitor.Checkpointer.
type Service struct {
	cfg Config
	dir string

	mu        sync.Mutex
	cluster   protocol.Cluster
	resources map[string]*resource
	// workers are the resources that have, or may get, a replica here. Each has a goroutine while Run runs.
	workers map[string]*worker
	launch  func(*worker)
}

// New returns a service that does no I/O until Run.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, dir: filepath.Join(cfg.StateDir, DirName), resources: map[string]*resource{}, workers: map[string]*worker{}}
}

// Run serves until ctx ends. It does not wait for workers, which may hang in a file system.
func (s *Service) Run(ctx context.Context) {
	s.MembershipChanged()
	stored, _ := os.ReadDir(s.dir) // the first save creates it
	for _, entry := range stored {
		if strings.HasPrefix(entry.Name(), ".") {
			_ = os.Remove(filepath.Join(s.dir, entry.Name())) // a write that a crash interrupted
		}
	}
	s.mu.Lock()
	for _, entry := range stored {
		if uid, isSave := strings.CutSuffix(entry.Name(), saveSuffix); isSave && validUID.MatchString(uid) {
			s.worker(uid)
		}
	}
	s.launch = func(w *worker) { go w.run(ctx) }
	for _, w := range s.workers {
		s.launch(w)
	}
	s.mu.Unlock()
	for sweeps := time.Tick(sweepInterval); ; {
		select {
		case <-ctx.Done():
			return
		case <-sweeps:
			s.sweep()
		}
	}
}

// InUse reports whether this host has a checkpoint to replicate.
func (s *Service) InUse() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.workers) > 0
}

// worker returns the resource's worker, and creates it if necessary. The caller holds s.mu.
func (s *Service) worker(uid string) *worker {
	w := s.workers[uid]
	if w == nil {
		w = newWorker(s, uid)
		s.workers[uid] = w
		if s.launch != nil {
			s.launch(w)
		}
	}
	return w
}

// MembershipChanged takes the current membership snapshot. It does not block.
func (s *Service) MembershipChanged() {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.cluster
	s.cluster = ClusterOf(s.cfg.Snapshot()).After(before)
	if !before.SameRules(&s.cluster) {
		for _, w := range s.workers {
			w.wakeUp()
		}
	}
}

// ClusterOf returns the part of a membership snapshot that the protocol uses.
func ClusterOf(s *state.Snapshot) protocol.Cluster {
	if s.Settings == nil {
		return protocol.Cluster{Self: s.Self, Record: s.Committed, Tentative: s.Tentative}
	}
	c := protocol.ClusterOf(&s.Status, state.MembershipConfig(s.Settings))
	c.Deposits = s.Settings.FunctionalLevel >= version.Level3
	return c
}

// validUID keeps what a peer names a plain file name.
var validUID = regexp.MustCompile(`^[0-9A-Za-z][-0-9A-Za-z]{0,63}$`)

// ValidUID reports whether a resource's identity can be used as a file name.
func ValidUID(uid string) bool { return validUID.MatchString(uid) }

// Receive takes a peer's message without blocking.
func (s *Service) Receive(from model.NodeID, key string, raw []byte) {
	uid, _, _ := strings.Cut(key, "/")
	msg, data, err := unpack[protocol.Message](raw)
	if err != nil || !validUID.MatchString(uid) {
		s.cfg.Log.V(1).Info("Ignoring an invalid checkpoint message", "node", from, "error", err)
		return
	}
	if msg.Kind == workingKind {
		s.receiveWorking(uid, raw)
		return
	}
	msg.Data = data
	s.mu.Lock()
	w := s.worker(uid)
	w.inbox[slot{from, msg.Kind}] = msg
	w.wakeUp()
	stalled := w.busy && s.cfg.Now()-w.busySince >= stalledAfter
	s.mu.Unlock()
	if stalled && msg.Kind == protocol.Query {
		s.send(uid, protocol.Envelope{To: from, Message: protocol.Message{Kind: protocol.Stalled, View: msg.View, Nonce: msg.Nonce}})
	}
}

func (s *Service) send(uid string, e protocol.Envelope) {
	raw, err := pack(e.Message, e.Message.Data)
	if err != nil {
		s.cfg.Log.Error(err, "Failed to encode a checkpoint message", "uid", uid)
		return
	}
	s.cfg.Send(e.To, uid+"/"+string(e.Message.Kind), raw)
}

// sweep retires the workers, and with them the replicas, that nothing has needed for the retention time.
func (s *Service) sweep() {
	if !s.InUse() {
		return
	}
	wanted, now := s.cfg.Wanted(), s.cfg.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for uid, w := range s.workers {
		if r := s.resources[uid]; wanted == nil || wanted[uid] || r != nil && r.running && len(r.roots) > 0 {
			w.lastWanted = now
		} else if now-w.lastWanted >= retention {
			w.retired = true
			w.wakeUp()
		}
	}
}
