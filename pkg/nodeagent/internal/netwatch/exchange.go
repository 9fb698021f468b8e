package netwatch

import (
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// ReachChannel is the mesh channel on which hosts compare their reach. A message's key is the network's name.
const ReachChannel = "reach"

// reportLifetime tolerates one late reply. It is short because a gateway may have failed for all hosts since.
const reportLifetime = 2*reachInterval + reachInterval/2

// reachMessage is a question from a host whose probes go unanswered, or the reply to it. Healthy hosts send nothing.
type reachMessage struct {
	Question bool `json:"question,omitempty"`
	// Reach is the sender's, and AnsweredBy are the neighbours that answered its last probe.
	Reach      v1alpha1.NetworkReach `json:"reach,omitempty"`
	AnsweredBy []netip.Addr          `json:"answeredBy,omitempty"`
	// Instances are the sender's replicas. An isolated host has often lost the API server too, and so cannot read
	// whether they are still in sync.
	Instances []v1alpha1.AgentInstance `json:"instances,omitempty"`
}

// reportOf returns a peer's reply, if it is recent.
func (r *reach) reportOf(peer model.NodeID, now time.Duration) (reachMessage, bool) {
	return r.reports.Get(peer, now, reportLifetime)
}

// answersOthers returns one of the given neighbours that answers a peer, or the zero address.
func (r *reach) answersOthers(missed []netip.Addr, now time.Duration) netip.Addr {
	for _, ip := range missed {
		for peer := range r.reports {
			if report, recent := r.reportOf(peer, now); recent && slices.Contains(report.AnsweredBy, ip) {
				return ip
			}
		}
	}
	return netip.Addr{}
}

// NeedsMesh reports whether a peer may ask about a gateway.
func (w *ReachWatcher) NeedsMesh() bool { return w.hasGateway.Load() }

// Receive handles a message of ReachChannel.
func (w *ReachWatcher) Receive(from model.NodeID, network string, data []byte) {
	var m reachMessage
	if json.Unmarshal(data, &m) != nil {
		return
	}
	if reply, due := w.store(from, network, m); due {
		w.send(from, network, reply)
	}
}

// store keeps a peer's message, and returns the reply if one is due.
func (w *ReachWatcher) store(from model.NodeID, network string, m reachMessage) (reply reachMessage, due bool) {
	now := w.cfg.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.networks[network]
	if r == nil {
		return reply, false
	}
	r.reports.Put(from, m, now)
	// A host that is asking has sent its report anyway. One that has stalled knows nothing current.
	return r.report, m.Question && !r.report.Question && now-r.looked < reportLifetime
}

func (w *ReachWatcher) askPeers(s *state.Settings, network string, m reachMessage) {
	for _, n := range s.Nodes {
		if n.ID != s.Self {
			w.send(n.ID, network, m)
		}
	}
}

func (w *ReachWatcher) send(to model.NodeID, network string, m reachMessage) {
	if m.Reach == v1alpha1.NetworkReached && w.cfg.Instances != nil {
		m.Instances = w.cfg.Instances()
	}
	if data, err := json.Marshal(m); err == nil {
		w.cfg.Send(to, network, data)
	}
}
