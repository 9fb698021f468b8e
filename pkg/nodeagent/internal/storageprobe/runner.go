// Package storageprobe is the agent's part of `kubectl quorate validate --storage`. It carries out the steps that its Node's annotation
// asks for, and cleans up by itself when the command goes away. It keeps no state on the host: the annotation stays until a cleanup is
// confirmed, so a restarted agent finds there which disk to clean.
package storageprobe

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// idleTimeout is how long the agent waits for the next step before it cleans up.
	idleTimeout = 2 * time.Minute
	// retryInterval is the time between attempts of a cleanup that fails.
	retryInterval = 15 * time.Second
	// exitWait is how long a stopping agent waits for its cleanup.
	exitWait = 3 * time.Second
)

// Host is what the runner needs to know and do.
type Host interface {
	// Node returns this host's Node, or nil while it is not known.
	Node() *v1alpha1.Node
	// CheckUnused fails if a Resource or a witness uses the device.
	CheckUnused(device string) error
	Open(device string, id int32, node model.NodeID) (*probe.Disk, error)
}

// Config configures a Runner.
type Config struct {
	Log      logr.Logger
	NodeName string
	Host     Host
	// OnChange is called when Report has changed.
	OnChange func()
}

// Runner carries out the steps of storage tests, one at a time.
type Runner struct {
	cfg    Config
	wake   chan struct{}
	report atomic.Pointer[v1alpha1.AgentStorageTest]

	// handled is the annotation's value that was carried out last.
	handled string
	// session is nil when this host has nothing open and nothing to clean up.
	session *session
	timer   *time.Timer
}

// session is this host's part of a test, from Inspect until a cleanup succeeds.
type session struct {
	id     int32
	device string
	node   model.NodeID
	// disk is nil once the session only needs its cleanup.
	disk *probe.Disk
}

// New returns a runner.
func New(cfg Config) *Runner { return &Runner{cfg: cfg, wake: make(chan struct{}, 1)} }

// Report returns the runner's part of status.agent.
func (r *Runner) Report() *v1alpha1.AgentStorageTest { return r.report.Load() }

// Inputs returns the changes that the runner depends on.
func (r *Runner) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Object: r.ObjectChanged}
}

// ObjectChanged takes each changed object of the API cache. nil stands for all objects.
func (r *Runner) ObjectChanged(obj kube.Object) {
	if n, ok := obj.(*v1alpha1.Node); obj != nil && (!ok || n.Name != r.cfg.NodeName) {
		return
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Run works until ctx ends. A step is never abandoned, so that no command can follow the cleanup; but a hung disk does not keep the agent
// from stopping.
func (r *Runner) Run(ctx context.Context) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.work(context.WithoutCancel(ctx), ctx.Done())
	}()
	<-ctx.Done()
	select {
	case <-done:
	case <-time.After(exitWait):
	}
}

func (r *Runner) work(ctx context.Context, stop <-chan struct{}) {
	r.timer = time.NewTimer(idleTimeout)
	r.timer.Stop()
	for {
		r.reconcile(ctx)
		select {
		case <-stop:
			r.abandon(ctx)
			return
		case <-r.timer.C:
			r.abandon(ctx)
		case <-r.wake:
		}
	}
}

// reconcile carries out the annotation if it has changed.
func (r *Runner) reconcile(ctx context.Context) {
	node := r.cfg.Host.Node()
	if node == nil || node.Status.ID == 0 || node.Annotations[v1alpha1.StorageTestAnnotation] == r.handled {
		return
	}
	r.handled = node.Annotations[v1alpha1.StorageTestAnnotation]
	request, err := storagetest.Parse(r.handled)
	if err != nil {
		if r.handled != "" {
			r.cfg.Log.Error(err, "Failed to read the request for a storage test; ignoring it")
		}
		r.abandon(ctx)
		return
	}
	result := &v1alpha1.AgentStorageTest{ID: request.ID, Sequence: request.Sequence}
	outcome := r.step(ctx, request, model.NodeID(node.Status.ID))
	result.Result, result.Message, result.Active = outcome.Result, state.Truncate(outcome.Message, state.MaxProblemText), r.session != nil
	if r.session != nil && r.session.disk != nil {
		result.Identity, result.SizeBytes = r.session.disk.Identity, r.session.disk.Size
		r.timer.Reset(idleTimeout)
	}
	r.cfg.Log.Info("Finished a step of a storage test", "device", request.Device, "step", request.Step, "result", result.Result, "message", result.Message)
	r.report.Store(result)
	r.cfg.OnChange()
}

func (r *Runner) step(ctx context.Context, request storagetest.Request, node model.NodeID) probe.Outcome {
	if s := r.session; s != nil && (s.id != request.ID || s.device != request.Device || request.Step == storagetest.Inspect) {
		if outcome := r.finish(ctx); r.session != nil {
			return probe.OutcomeOf(fmt.Errorf("cleaning up after an earlier test of %s: %s", s.device, outcome.Message))
		}
	}
	if request.Step == storagetest.Inspect {
		return r.begin(ctx, request, node)
	}
	if r.session == nil {
		r.session = &session{id: request.ID, device: request.Device, node: node}
	}
	switch {
	case request.Step == storagetest.Cleanup:
		return r.finish(ctx)
	case r.session.disk == nil:
		r.finish(ctx)
		return probe.OutcomeOf(errors.New("the agent has restarted, or has ended the test after waiting too long for this step"))
	}
	if err := r.cfg.Host.CheckUnused(request.Device); err != nil {
		return probe.OutcomeOf(err)
	}
	return r.session.disk.Do(ctx, request.Step)
}

// begin opens a session if the disk is free.
func (r *Runner) begin(ctx context.Context, request storagetest.Request, node model.NodeID) probe.Outcome {
	if err := r.cfg.Host.CheckUnused(request.Device); err != nil {
		return probe.OutcomeOf(err)
	}
	disk, err := r.cfg.Host.Open(request.Device, request.ID, node)
	if err != nil {
		return probe.OutcomeOf(err)
	}
	outcome := disk.Do(ctx, storagetest.Inspect)
	if outcome.Result != v1alpha1.ValidationPass {
		_ = disk.Data.Close() // nothing was written
		return outcome
	}
	r.session = &session{id: request.ID, device: request.Device, node: node, disk: disk}
	return outcome
}

// finish cleans up and ends the session. If the cleanup fails, the session stays and the timer repeats it.
func (r *Runner) finish(ctx context.Context) probe.Outcome {
	s := r.session
	var err error
	if s.disk == nil {
		s.disk, err = r.cfg.Host.Open(s.device, s.id, s.node)
	}
	var outcome probe.Outcome
	if err != nil {
		outcome = probe.OutcomeOf(err)
	} else {
		outcome = s.disk.Do(ctx, storagetest.Cleanup)
		_ = s.disk.Data.Close() // all writes were synchronous
		s.disk = nil
	}
	if _, neverTested := errors.AsType[*probe.UnfitError](err); neverTested || outcome.Result == v1alpha1.ValidationPass {
		r.session = nil
		r.timer.Stop()
	} else {
		r.timer.Reset(retryInterval)
	}
	return outcome
}

// abandon ends a session that the command has not ended, and withdraws the report once its request is gone.
func (r *Runner) abandon(ctx context.Context) {
	if s := r.session; s != nil {
		switch outcome := r.finish(ctx); {
		case r.session == nil:
		case r.handled != "":
			r.cfg.Log.Info("Failed to clean up after a storage test; retrying", "device", s.device, "reason", outcome.Message)
			return
		default: // an operator has removed the request
			r.cfg.Log.Error(errors.New(outcome.Message), "Failed to clean up after a storage test; its keys may remain on the disk", "device", s.device)
			r.session = nil
		}
	}
	last := r.report.Load()
	switch {
	case last == nil:
		return
	case r.handled == "":
		r.report.Store(nil)
	default:
		ended := *last
		ended.Active = false
		r.report.Store(&ended)
	}
	r.cfg.OnChange()
}
