package promotion

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	maxRequest = 1 << 20
	// repeatInterval is how often a caller repeats its request. A node stops serving one that has not been repeated for abandonAfter.
	repeatInterval = 250 * time.Millisecond
	abandonAfter   = 10 * time.Second
	// unansweredAfter is how long a caller waits for a sign that the other node has its request.
	unansweredAfter = 3 * time.Second
)

// envelope is a message between the workers of one resource: for the replication record, or a part of a Goal.Call.
type envelope struct {
	Record *protocol.Message `json:"record,omitempty"`
	// Request, Working and Response are the id of a call.
	Request  string `json:"request,omitempty"`
	Working  string `json:"working,omitempty"`
	Response string `json:"response,omitempty"`
	Error    string `json:"error,omitempty"`
	Data     []byte `json:"data,omitempty"`
}

// slot holds the newest record message of one kind from one peer.
type slot struct {
	node model.NodeID
	kind protocol.Kind
}

// rpc has the calls in progress, by id. Service.mu guards it.
type rpc struct {
	made   map[string]chan *envelope
	served map[string]*served
}

// served is a request that is run once, however often it is repeated.
type served struct {
	heard    time.Duration
	cancel   context.CancelFunc
	response *envelope
}

func (s *Service) send(to model.NodeID, key string, e *envelope) {
	raw, err := fileformat.Marshal(format, e)
	if err != nil {
		s.cfg.Log.Error(err, "Failed to encode a message", "key", key)
		return
	}
	s.cfg.Send(to, key, raw)
}

// Receive takes a peer's message without blocking.
func (s *Service) Receive(from model.NodeID, key string, raw []byte) {
	uid, _, _ := strings.Cut(key, "/")
	e := &envelope{}
	if err := fileformat.Unmarshal(raw, format, e); err != nil || !checkpoint.ValidUID(uid) {
		s.cfg.Log.V(1).Info("Ignoring an invalid message", "node", from, "error", err)
		return
	}
	s.mu.Lock()
	w := s.worker(uid)
	var reply *envelope
	switch {
	case e.Record != nil:
		e.Record.Data = e.Data
		w.inbox[slot{from, e.Record.Kind}] = *e.Record
		signal(w.wake)
	case e.Request != "":
		reply = w.serve(from, e)
	default:
		select {
		case w.rpc.made[e.Working+e.Response] <- e:
		default: // the caller has gone, or will repeat its request
		}
	}
	s.mu.Unlock()
	if reply != nil {
		s.send(from, uid+"/reply/"+e.Request, reply)
	}
}

// serve starts a request unless it is known, and returns the reply to a repetition. The caller holds Service.mu.
func (w *worker) serve(from model.NodeID, e *envelope) *envelope {
	s, now := w.service, w.service.cfg.Now()
	if known := w.rpc.served[e.Request]; known != nil {
		known.heard = now
		return known.response
	}
	maps.DeleteFunc(w.rpc.served, func(_ string, old *served) bool {
		if now-old.heard > abandonAfter {
			old.cancel()
		}
		return now-old.heard > abandonAfter
	})
	if w.serving == nil || w.serving.kind == nil {
		return &envelope{Response: e.Request, Error: "the node has no running instance"}
	}
	t, caller := *w.serving, ""
	for name, id := range s.cluster.IDs {
		if id == from {
			caller = name
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), t.inst.PendingTimeout)
	entry := &served{heard: now, cancel: cancel, response: &envelope{Working: e.Request}}
	if w.rpc.served == nil {
		w.rpc.served = map[string]*served{}
	}
	w.rpc.served[e.Request] = entry
	go func() {
		defer cancel()
		data, err := s.respond(ctx, &t, caller, e.Data)
		response := &envelope{Response: e.Request, Data: data}
		if err != nil {
			response.Error = err.Error()
		}
		s.mu.Lock()
		entry.response = response
		s.mu.Unlock()
		s.send(from, w.uid+"/reply/"+e.Request, response)
	}()
	return nil
}

func (s *Service) respond(ctx context.Context, t *target, caller string, request []byte) (response []byte, err error) {
	defer recovered(&err)
	t.inst.Variables, _ = s.variables(ctx, &t.inst, false) // a type that needs them reports their absence
	return t.kind.Serve(ctx, &t.inst, t.goal, caller, request)
}

// callPeer implements resourcetype.Goal.Call.
func (w *worker) callPeer(ctx context.Context, node string, request []byte) ([]byte, error) {
	if len(request) > maxRequest {
		return nil, fmt.Errorf("a request of %d bytes exceeds the limit of %d", len(request), maxRequest)
	}
	s, id, replies := w.service, rand.Text(), make(chan *envelope, 2)
	s.mu.Lock()
	if w.rpc.made == nil {
		w.rpc.made = map[string]chan *envelope{}
	}
	w.rpc.made[id] = replies
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(w.rpc.made, id)
	}()
	for heard := s.cfg.Now(); s.cfg.Now()-heard < unansweredAfter; {
		if !w.sendRequest(node, &envelope{Request: id, Data: request}) {
			return nil, fmt.Errorf("%s is %w", node, resourcetype.ErrNotInView)
		}
		response, alive := awaitReply(ctx, replies)
		switch {
		case response != nil && response.Error != "":
			return nil, errors.New(node + ": " + response.Error)
		case response != nil:
			return response.Data, nil
		case ctx.Err() != nil:
			return nil, fmt.Errorf("waiting for %s: %w", node, ctx.Err())
		case alive:
			heard = s.cfg.Now()
		}
	}
	return nil, fmt.Errorf("%s does not answer: check the TCP connection between the agents", node)
}

// sendRequest reports whether the node is in the view.
func (w *worker) sendRequest(node string, e *envelope) bool {
	s := w.service
	s.mu.Lock()
	up, id := s.cluster.Up(node), s.cluster.IDs[node]
	s.mu.Unlock()
	if up {
		s.send(id, w.uid+"/request/"+e.Request, e)
	}
	return up
}

// awaitReply waits until it is time to repeat a request. alive reports that the other node works on it.
func awaitReply(ctx context.Context, replies <-chan *envelope) (response *envelope, alive bool) {
	for repeat := time.After(repeatInterval); ; {
		select {
		case e := <-replies:
			if alive = true; e.Response != "" {
				return e, true
			}
		case <-repeat:
			return nil, alive
		case <-ctx.Done():
			return nil, alive
		}
	}
}
