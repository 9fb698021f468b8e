// Package promotion runs this node's instances of promotable resources, and promotes and demotes them for the monitor
// (docs/design/promotion.md). It drives one roles.Machine per resource.
package promotion

import (
	"context"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// syncPause is the shortest time between two readings of the objects, and syncInterval the longest while instances exist.
	syncPause    = 100 * time.Millisecond
	syncInterval = 10 * time.Second
	// retention is how long a replication record outlives its resource.
	retention = time.Hour
)

// Config configures a Service.
type Config struct {
	Log                          logr.Logger
	NodeName, Cluster            string
	StateDir, RunDir, CgroupRoot string
	// Now returns the time since boot.
	Now      func() time.Duration
	Snapshot func() *state.Snapshot
	// Send sends a message to a peer's Receive on a best-effort basis, without blocking.
	Send func(to model.NodeID, key string, data []byte)
	// Objects returns the cluster's objects, or nil. current is true if the API server confirms them, so that what they lack is deleted.
	Objects func() (w *apicache.Reader, current bool)
	// Type returns the type of a promotable resource, or nil.
	Type func(name string, spec json.RawMessage) resourcetype.Promotable
	// Variables returns the values that a spec takes from Secrets. It uses cached ones even if ctx has ended.
	Variables func(ctx context.Context, namespace string, spec json.RawMessage) (map[string]string, error)
	// Holds reports whether the monitor may have the resource, or has yet to find out.
	Holds func(groupUID, uid string) bool
	// OnChange is called when Report has a new result.
	OnChange func()
	OnWait   state.WaitFunc
	// Witness returns a place on the witness (O48). It may be nil.
	Witness func(key string, onChange func()) protocol.Witness
}

// Service handles the promotable resources on one host. It implements monitor.Promoter.
type Service struct {
	cfg  Config
	wake chan struct{}

	mu      sync.Mutex
	cluster roles.Cluster
	// workers are the promotable resources of the whole cluster, because every node stores their records.
	workers map[string]*worker
	launch  func(*worker)
	// groups are those with a promotable resource; nil while the objects are unknown.
	groups map[kube.Key]bool
	// closing is set when the host shuts down.
	closing bool
}

// New returns a service that does no I/O until Run.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, wake: make(chan struct{}, 1), workers: map[string]*worker{}}
}

// Run serves until ctx ends. It leaves the instances running, and cancels the calls of their types with proc.ErrDetached
// without waiting for them.
func (s *Service) Run(ctx context.Context) {
	working, detach := context.WithCancelCause(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() { detach(proc.ErrDetached) })
	s.MembershipChanged()
	stored := slices.Concat(storedUIDs(filepath.Join(s.cfg.StateDir, DirName)), storedUIDs(filepath.Join(s.cfg.RunDir, DirName)))
	s.mu.Lock()
	for _, uid := range stored {
		s.worker(uid)
	}
	s.launch = func(w *worker) { go w.run(working) }
	for _, w := range s.workers {
		s.launch(w)
	}
	s.mu.Unlock()
	for {
		s.sync(ctx)
		var due <-chan time.Time
		if s.InUse() {
			due = time.After(syncInterval)
		}
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
			time.Sleep(syncPause)
		case <-due:
		}
	}
}

// sync passes the current objects to the workers.
func (s *Service) sync(ctx context.Context) {
	reader, current := s.cfg.Objects()
	found := &inventory{}
	if reader != nil {
		if read, err := readInventory(reader, s.cfg.Cluster, s.cfg.NodeName); err == nil {
			found = read
		} else {
			s.cfg.Log.Error(err, "Failed to read the promotable resources; their instances go on unchanged")
		}
	}
	missing := s.distribute(found)
	if !current || found.groups == nil {
		return
	}
	for w, runs := range missing {
		confirmed := runs != nil && runs.deleted(ctx, reader) && reader.ConfirmCluster(ctx, s.cfg.Cluster) == nil
		w.tell(func() { w.withdraw(confirmed, found.ungrouped[w.uid]) })
	}
}

// distribute configures the workers of the resources that were found. It returns the other workers, each with the instance that it runs.
func (s *Service) distribute(found *inventory) (missing map[*worker]*desired) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.groups, missing = found.groups, map[*worker]*desired{}
	for uid, d := range found.desired {
		if checkpoint.ValidUID(uid) {
			w := s.worker(uid)
			w.post(func() { w.configure(d) })
		}
	}
	for uid, w := range s.workers {
		if _, exists := found.desired[uid]; !exists {
			missing[w] = w.runs
		}
	}
	return missing
}

// ObjectChanged takes a change in the API cache; nil stands for any object. It does not block.
func (s *Service) ObjectChanged(obj kube.Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	matters := obj == nil || len(s.groups) > 0
	switch obj := obj.(type) {
	case *v1alpha1.Resource:
		matters = obj.Spec.Promotable() || s.groups[groupKeyOf(obj)]
	case *v1alpha1.ResourceGroup:
		matters = s.groups[kube.KeyOf(obj)]
	}
	if matters || s.groups == nil {
		signal(s.wake)
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// InUse reports whether the cluster has a promotable resource.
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

// post runs f on the goroutine of the resource's worker, without waiting.
func (s *Service) post(uid string, f func(*worker)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.worker(uid)
	w.post(func() { f(w) })
}

// MembershipChanged takes the current membership snapshot. It does not block.
func (s *Service) MembershipChanged() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, before := s.cfg.Snapshot(), s.cluster
	s.cluster = roles.Cluster{Cluster: checkpoint.ClusterOf(now).After(before.Cluster), IDs: map[string]model.NodeID{}}
	if now.Settings != nil {
		for _, n := range now.Settings.Nodes {
			s.cluster.IDs[n.Name] = n.ID
		}
	}
	if !before.SameRules(&s.cluster.Cluster) {
		for _, w := range s.workers {
			signal(w.wake)
		}
	}
}

// Report returns the state of this node's instances.
func (s *Service) Report() []v1alpha1.AgentInstance {
	s.mu.Lock()
	defer s.mu.Unlock()
	var instances []v1alpha1.AgentInstance
	for _, uid := range slices.Sorted(maps.Keys(s.workers)) {
		if status := s.workers[uid].status; status != nil && len(instances) < v1alpha1.MaxAgentInstances {
			instances = append(instances, v1alpha1.AgentInstance{UID: uid, InstanceStatus: *status})
		}
	}
	return instances
}

// StopInstances stops the unpromoted instances before the host shuts down. It waits until they have stopped or ctx ends.
func (s *Service) StopInstances(ctx context.Context) {
	poll.Until(ctx, syncPause, func(time.Duration) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.closing = true
		stopped := true
		for _, w := range s.workers {
			signal(w.wake)
			stopped = stopped && w.runs == nil
		}
		return stopped
	})
}
