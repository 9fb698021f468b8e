package netwatch

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// figuresInterval is how often the counters of the heartbeats are read. They change without an event.
const figuresInterval = 5 * time.Second

// HeartbeatConfig configures a HeartbeatWatcher.
type HeartbeatConfig struct {
	// Now returns the time since boot.
	Now      func() time.Duration
	Snapshot func() *state.Snapshot
	Problems *state.Problems
}

// HeartbeatWatcher reports heartbeat and witness faults that do not change the membership, such as dropped datagrams.
type HeartbeatWatcher struct {
	cfg   HeartbeatConfig
	pacer *poll.Pacer
}

// NewHeartbeatWatcher returns a watcher.
func NewHeartbeatWatcher(cfg HeartbeatConfig) *HeartbeatWatcher {
	return &HeartbeatWatcher{cfg: cfg, pacer: poll.NewPacer(time.Second)}
}

// Inputs returns the changes that the watcher depends on.
func (w *HeartbeatWatcher) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Membership: w.pacer.Request}
}

// Run updates the problems until ctx ends: after a change of membership, and every second while there is a fault.
func (w *HeartbeatWatcher) Run(ctx context.Context) {
	ticker := tick.NewTicker(figuresInterval)
	defer ticker.Stop()
	quality := &linkQuality{}
	for {
		s, now := w.cfg.Snapshot(), w.cfg.Now()
		problems := heartbeatProblems(s, now)
		w.cfg.Problems.Set("heartbeats", problems)
		if len(problems) > 0 || s.Witness.FailingSince != 0 {
			w.pacer.Request()
		}
		if s.Settings != nil {
			w.cfg.Problems.Set("links", quality.look(s.Links, s.Settings, now))
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-w.pacer.Ticks():
		}
	}
}

// heartbeatProblems are what the membership loop cannot do, and what the heartbeats of others tell.
func heartbeatProblems(s *state.Snapshot, now time.Duration) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	if s.Trouble != "" {
		list = append(list, v1alpha1.AgentProblem{
			Reason: state.ProblemStateFiles, Message: "the agent cannot send heartbeats: " + s.Trouble,
		})
	}
	if s.Excluded {
		list = append(list, v1alpha1.AgentProblem{
			Reason:  v1alpha1.ProblemExcluded,
			Message: "this node blocked a failover or replication on the other nodes, so it has left the cluster; it rejoins by itself",
		})
	}
	for _, network := range slices.Sorted(maps.Keys(s.Listening)) {
		if !s.Listening[network] {
			list = append(list, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemMissingAddress, Object: network,
				Message: "no interface of this host has the Node's address on this network, so the network carries no heartbeats for this node",
			})
		}
	}
	for _, d := range s.Heartbeat.Drops {
		if d.Count == 0 || now-d.LastAt > state.RecentDropWindow {
			continue
		}
		switch d.Reason {
		case "Forged":
			list = append(list, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemWrongKey, Object: d.LastFrom,
				Message: "heartbeats from this address on network " + d.Network + " are signed with another key: " +
					"this host or that one does not have the key of the Cluster's keySecretRef",
			})
		case "OtherCluster":
			list = append(list, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemWrongCluster, Object: d.LastFrom,
				Message: "heartbeats from this address on network " + d.Network + " belong to a cluster with another id",
			})
		}
	}
	return append(append(list, protocolProblems(s)...), witnessProblems(s, now)...)
}

// witnessGrace is how long the witness may fail before it is a problem that is shown.
const witnessGrace = 3 * time.Second

// witnessProblems say why this node cannot use the witness. Arbitration goes on trying.
func witnessProblems(s *state.Snapshot, now time.Duration) []v1alpha1.AgentProblem {
	w := s.Witness
	if s.Settings == nil || w.ID == 0 {
		return nil
	}
	name := state.WitnessName(s.Settings, w.ID)
	switch {
	case w.FailingSince != 0 && now-w.FailingSince > witnessGrace:
		return []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemWitness, Object: name, Message: w.Trouble}}
	case w.Stranger != 0:
		return []v1alpha1.AgentProblem{{
			Reason: v1alpha1.ProblemWitness, Object: name,
			Message: "on this host the name does not lead to the witness that " + state.NodeName(s.Settings, w.Stranger) +
				" holds: the name must lead to the same disk, directory or Lease on every host",
		}}
	}
	return nil
}

// protocolProblems name the nodes with which this one has no version of the heartbeat protocol in common, or none that can say what
// has to be said. Their heartbeats are not used, and they do not use this node's.
func protocolProblems(s *state.Snapshot) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	for _, p := range s.Speech {
		name := state.NodeName(s.Settings, p.ID)
		own := heartbeat.Supported
		switch {
		case p.Incompatible():
			older, newer := name, s.Settings.NodeName
			if p.Understood.Lowest > own.Highest {
				older, newer = newer, older
			}
			list = append(list, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemOtherVersion, Object: name,
				Message: fmt.Sprintf("the agent of node %s supports version %s of the heartbeat protocol and this agent supports %s, so they "+
					"cannot exchange heartbeats; upgrade the agent of node %s to a release that supports both, or run an older release on node %s",
					name, p.Understood, own, older, newer),
			})
		case p.Unspeakable != "":
			list = append(list, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemOtherVersion, Object: name,
				Message: fmt.Sprintf("the agent of node %s supports only version %d of the heartbeat protocol, which cannot carry this node's messages (%s): upgrade it", name, p.Version, p.Unspeakable),
			})
		}
	}
	return list
}
