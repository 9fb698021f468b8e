package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// finalSaveTimeout is how long a graceful stop waits for its final save to become safe. The next owner asks for that save anyway;
// the wait protects it against a host that is powered off right after the stop.
const finalSaveTimeout = time.Second

// resource is what the monitor has reported about a resource that is assigned to this node. Service.mu guards it.
type resource struct {
	id resourcetype.Identity
	// roots are the paths to save; empty if the checkpoints are inactive or there are none.
	roots    []string
	inactive string
	hints    protocol.Hints
	// numericOwners is set for containers, whose ids have nothing to do with the host's accounts.
	numericOwners bool

	generation model.Generation
	epoch      model.Epoch
	running    bool
	start      *startRequest
	stop       *stopRequest
	report     report
	// consent is what an operator has accepted on this host for the current start.
	consent string
	// onlineAt is when the resource came online or was adopted, and 0 while it is not online.
	onlineAt time.Duration
}

type startRequest struct {
	mayStart func() error
	done     chan error
}

type stopRequest struct {
	view model.ViewID
	done chan struct{}
	// orderly is set for the graceful stop of a resource that was online.
	orderly bool
}

// resource returns the entry of a resource, and creates it if necessary. The caller holds s.mu.
func (s *Service) resource(id resourcetype.Identity) *resource {
	if s.resources[id.UID] == nil {
		s.resources[id.UID] = &resource{id: id}
	}
	return s.resources[id.UID]
}

// Configure takes the current checkpoints of a resource. c is nil if it has none.
func (s *Service) Configure(id resourcetype.Identity, c *monitor.Checkpoints) {
	if c == nil {
		c = &monitor.Checkpoints{}
	}
	roots, inactive := archive.Roots(c.Paths), c.Inactive
	for _, own := range []string{s.cfg.StateDir, s.cfg.RunDir} {
		if i := slices.IndexFunc(roots, func(p string) bool { return archive.Within(p, own) || archive.Within(own, p) }); i >= 0 {
			inactive = fmt.Sprintf("%q overlaps with the agent's directory %s: choose another path", roots[i], own)
		}
	}
	if inactive != "" {
		roots = nil
	}
	s.mu.Lock()
	if len(c.Paths) == 0 && s.resources[id.UID] == nil {
		s.mu.Unlock()
		return
	}
	r := s.resource(id)
	changed := r.inactive != inactive || len(r.roots) != len(roots)
	r.roots, r.inactive, r.hints = roots, inactive, protocol.Hints{EverSaved: c.EverSaved, Expected: c.Expected, Accept: c.Accept}
	if len(roots) > 0 || s.workers[id.UID] != nil {
		s.worker(id.UID).wakeUp()
	}
	s.mu.Unlock()
	if changed {
		s.cfg.OnStatusChange(kube.Key{Namespace: id.Namespace, Name: id.Name})
	}
}

// begin records the assignment under which a resource is about to run. The caller holds s.mu.
func (s *Service) begin(inst *resourcetype.Instance) *resource {
	r := s.resource(inst.Resource)
	if r.epoch != inst.Epoch {
		r.report.status = nil // another node may have reported since
	}
	r.generation, r.epoch, r.numericOwners = inst.Generation, inst.Epoch, inst.Type == string(v1alpha1.TypeContainer)
	return r
}

// Adopted takes a resource that was running before this agent started. It refuses one that was still starting, because its files
// may not have been restored yet and must not become the next save.
func (s *Service) Adopted(inst *resourcetype.Instance, unfinished bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.begin(inst)
	if unfinished && len(r.roots) > 0 {
		return errors.New("the agent restarted during the start, so the checkpoint may not be restored yet")
	}
	r.running = true
	r.onlineAt = s.cfg.Now()
	if w := s.workers[inst.Resource.UID]; w != nil {
		w.wakeUp()
	}
	return nil
}

// Restore returns when the host's files are ready for the resource to start. It waits for as long as the newest save may be out
// of reach.
func (s *Service) Restore(ctx context.Context, inst *resourcetype.Instance) error {
	request := &startRequest{mayStart: inst.MayStart, done: make(chan error, 1)}
	s.mu.Lock()
	r := s.begin(inst)
	if r.running = len(r.roots) == 0; r.running {
		s.mu.Unlock()
		return nil
	}
	r.start = request
	r.consent = ""
	s.worker(r.id.UID).wakeUp()
	s.mu.Unlock()
	for progress := time.Tick(min(time.Second, inst.PendingTimeout/3)); ; {
		select {
		case err := <-request.done:
			return s.endStart(r, request, err)
		case <-ctx.Done():
			return s.endStart(r, request, ctx.Err())
		case <-progress:
			if status := s.Status(r.id.UID); status != nil && status.State == v1alpha1.CheckpointWaiting {
				inst.Report("waiting for the newest checkpoint: %s", status.Message)
			}
		}
	}
}

func (s *Service) endStart(r *resource, request *startRequest, err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.start == request {
		r.start, r.running = nil, err == nil
	}
	s.worker(r.id.UID).wakeUp()
	if err != nil {
		return fmt.Errorf("restoring the checkpoint: %w", err)
	}
	return nil
}

// Stopped makes the final save of a resource. If wait is set, it gives the save a short time to become safe.
func (s *Service) Stopped(ctx context.Context, uid string, wait bool) {
	s.mu.Lock()
	r, request := s.resources[uid], &stopRequest{view: s.cluster.View, done: make(chan struct{})}
	saves := r != nil && r.running && len(r.roots) > 0
	if r != nil {
		r.running = false
		request.orderly = wait && r.onlineAt != 0
		r.onlineAt = 0
		if r.inactive == "" && s.workers[uid] == nil {
			delete(s.resources, uid)
		}
	}
	if saves {
		r.stop = request
		s.worker(uid).wakeUp()
	}
	s.mu.Unlock()
	if !saves || !wait || request.view.IsZero() { // without quorum no save can become safe
		return
	}
	select {
	case <-request.done:
	case <-ctx.Done():
	case <-time.After(finalSaveTimeout):
	}
}
