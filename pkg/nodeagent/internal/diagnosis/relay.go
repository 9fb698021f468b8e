package diagnosis

import (
	"context"
	"encoding/json"
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// RelayChannel is the name of the relay's channel between agents.
const RelayChannel = "api-errors"

// maxReason is the API's limit on a reason.
const maxReason = 64

// RelayConfig configures a Relay.
type RelayConfig struct {
	Snapshot func() *state.Snapshot
	// LastError returns this agent's own error.
	LastError func() state.APIError
	Send      func(to model.NodeID, key string, data []byte)
	OnChange  func()
}

// Relay sends this agent's API error to the view's reporter, and collects the errors of its peers for the view that it publishes.
type Relay struct {
	cfg   RelayConfig
	pacer *poll.Pacer

	mu     sync.Mutex
	errors map[model.NodeID]state.APIError
}

// NewRelay returns a relay.
func NewRelay(cfg RelayConfig) *Relay {
	return &Relay{cfg: cfg, pacer: poll.NewPacer(time.Second), errors: map[model.NodeID]state.APIError{}}
}

// Inputs returns the changes that the relay depends on.
func (r *Relay) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Membership: r.pacer.Request, API: func(bool) { r.pacer.Request() }}
}

// Needed reports whether some live members reach the API server and others do not. Only then is there anything to relay.
func (r *Relay) Needed() bool {
	s := r.cfg.Snapshot()
	for _, p := range s.Peers {
		if s.View != nil && p.ReachesAPI != s.ReachesAPI && state.IsLiveMember(s, p.ID) {
			return true
		}
	}
	return false
}

// Receive takes a peer's message.
func (r *Relay) Receive(from model.NodeID, _ string, data []byte) {
	var e state.APIError
	if json.Unmarshal(data, &e) != nil {
		return
	}
	e.Reason, e.Message = state.Truncate(e.Reason, maxReason), state.Truncate(e.Message, state.MaxProblemText)
	r.mu.Lock()
	changed := r.errors[from] != e
	r.errors[from] = e
	r.mu.Unlock()
	if changed {
		r.pacer.Request() // the peer may reach the API server again already
		r.cfg.OnChange()
	}
}

// Errors returns the last error of each peer that has sent one during its current outage.
func (r *Relay) Errors() map[model.NodeID]state.APIError {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.errors)
}

// Run repeats the message every second during an outage, because the channel may drop it and the reporter may change.
func (r *Relay) Run(ctx context.Context) {
	r.pacer.Run(ctx, func() bool {
		r.step()
		return !r.cfg.Snapshot().ReachesAPI || r.cfg.LastError().Reason != ""
	})
}

func (r *Relay) step() {
	s := r.cfg.Snapshot()
	r.mu.Lock()
	maps.DeleteFunc(r.errors, func(id model.NodeID, _ state.APIError) bool {
		p, known := s.Peer(id)
		return !known || p.ReachesAPI || p.Silent
	})
	r.mu.Unlock()
	own := r.cfg.LastError()
	if own.Reason == "" || s.Reporter == 0 || s.Reporter == s.Self.ID {
		return
	}
	if data, err := json.Marshal(own); err == nil {
		r.cfg.Send(s.Reporter, "", data)
	}
}
