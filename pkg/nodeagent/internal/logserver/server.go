// Package logserver answers the LogRequests that name this node, and deletes those that their clients have left behind.
//
// The API server authorises a request: its creator needs that permission in the resource's namespace. A request names only a Resource
// of its own namespace, never a path, and the resource's type says where the output is.
package logserver

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// An agent makes at most one write per minPause, and sends at most bytesPerSecond of output on average.
	minPause       = 50 * time.Millisecond
	bytesPerSecond = v1alpha1.MaxLogBytes
	// retention is how long an answered request is left for its client.
	retention = time.Minute
	// stepTimeout bounds the read of the output, and each request to the API server.
	stepTimeout = 5 * time.Second
	retryPause  = time.Second

	fieldManager = "quorate-agent"
)

// API is the part of kube.Client that a Server uses.
type API interface {
	Watch(ctx context.Context, of kube.Object, fieldSelector string) (watch.Interface, error)
	PatchStatus(ctx context.Context, o kube.Object, how types.PatchType, patch []byte, manager string) error
	Delete(ctx context.Context, o kube.Object) error
}

// Config configures a Server.
type Config struct {
	Log                logr.Logger
	NodeName, Cluster  string
	RunDir, CgroupRoot string
	Types              *resourcetype.Registry
	API                API
	// Objects returns nil until the agent has listed all objects.
	Objects func() *apicache.Reader
}

// Server answers requests one at a time.
type Server struct {
	cfg Config
}

// New returns a Server.
func New(cfg Config) *Server { return &Server{cfg: cfg} }

// Run serves until ctx ends. It has a watch of its own, so that the agent also works with CRDs and roles that lack LogRequests.
func (s *Server) Run(ctx context.Context) {
	const lasting = 3 // a starting API server refuses requests for a moment
	refusals := 0
	for tick.Sleep(ctx, retryPause) == nil {
		if s.cfg.Objects() == nil {
			continue
		}
		err := s.serve(ctx)
		refusals++
		if !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
			refusals = 0
		}
		if refusals == lasting {
			s.cfg.Log.Error(err, "Failed to watch LogRequests; kubectl quorate logs needs the CRDs and roles of this release")
		}
	}
}

// serve works until its watch ends.
func (s *Server) serve(ctx context.Context) error {
	watcher, err := s.cfg.API.Watch(ctx, &v1alpha1.LogRequest{}, "spec.nodeName="+s.cfg.NodeName)
	if err != nil {
		return err
	}
	defer watcher.Stop()
	requests := newQueue()
	var pausedUntil time.Time
	for {
		var wake <-chan time.Time
		if due, exists := requests.firstDue(); exists {
			wake = time.After(max(time.Until(due), time.Until(pausedUntil)))
		}
		select {
		case <-ctx.Done():
			return nil
		case event, open := <-watcher.ResultChan():
			request, isRequest := event.Object.(*v1alpha1.LogRequest)
			switch {
			case !open || !isRequest:
				return nil
			case event.Type == watch.Deleted:
				requests.remove(request)
			default:
				requests.put(request, time.Now())
			}
		case <-wake:
			pause := s.step(ctx, requests)
			pausedUntil = time.Now().Add(pause)
		}
	}
}

// step answers or deletes one request, and returns the pause before the next.
func (s *Server) step(ctx context.Context, requests *queue) time.Duration {
	item := requests.next(time.Now())
	if item == nil {
		return minPause
	}
	var sent int
	var err error
	if item.answered {
		err = s.delete(ctx, item.request)
	} else {
		sent, err = s.answer(ctx, item.request)
	}
	pause := max(minPause, time.Duration(sent)*time.Second/bytesPerSecond)
	if err != nil && !apierrors.IsNotFound(err) && ctx.Err() == nil {
		s.cfg.Log.Error(err, "Failed to write a LogRequest; its client gets no answer or it is deleted late", "request", kube.KeyOf(item.request))
	}
	// The watch removes the item when the object is gone.
	item.answered, item.due = true, time.Now().Add(retention)
	return pause
}

func (s *Server) delete(ctx context.Context, request *v1alpha1.LogRequest) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return s.cfg.API.Delete(ctx, request)
}

// answer writes the request's status, and returns the size of the output in it.
func (s *Server) answer(ctx context.Context, request *v1alpha1.LogRequest) (int, error) {
	status := s.status(ctx, request)
	patch, err := json.Marshal(map[string]v1alpha1.LogRequestStatus{"status": status})
	if err != nil {
		return 0, fmt.Errorf("encoding the answer: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return len(status.Output), s.cfg.API.PatchStatus(ctx, request.DeepCopy(), types.MergePatchType, patch, fieldManager)
}
