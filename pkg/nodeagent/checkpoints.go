package nodeagent

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/peerlink"
)

func (a *agent) initCheckpoints(now func() time.Duration) {
	channel := a.links.Channel("checkpoint", peerlink.ChannelConfig{
		Needed:    func() bool { return a.checkpoints.InUse() || a.checkpointsAllowed() },
		OnMessage: func(from model.NodeID, key string, data []byte) { a.checkpoints.Receive(from, key, data) },
	})
	a.checkpoints = checkpoint.New(checkpoint.Config{
		Log: a.log.WithName("checkpoints"), StateDir: a.opts.StateDir, RunDir: a.opts.RunDir, Now: now, Snapshot: a.member.Snapshot,
		Send: channel.Send, Wanted: a.checkpointedResources, OnStatusChange: a.publisher.ResourceChanged, OnWait: a.member.SetWait,
		Witness: a.depositOf,
	})
	a.state.Subscribe(clusterstate.Subscription{Membership: a.checkpoints.MembershipChanged})
}

// depositOf returns a part of the witness as the interface that the services use.
func (a *agent) depositOf(key string, onChange func()) protocol.Witness {
	return a.witness.DepositOf(key, onChange)
}

// checkpointStatus exists because the publisher is built before the checkpoint service.
func (a *agent) checkpointStatus(uid string) *v1alpha1.CheckpointStatus {
	return a.checkpoints.Status(uid)
}

// checkpointsAllowed reports whether another node may have a checkpoint to send.
func (a *agent) checkpointsAllowed() bool {
	objects := a.state.Objects()
	if objects == nil {
		return false
	}
	cluster, err := objects.Cluster(a.opts.Cluster)
	return err == nil && cluster != nil &&
		slices.ContainsFunc(cluster.Spec.AllowedResourceTypes, func(e v1alpha1.AllowedResourceTypes) bool { return len(e.CheckpointRoots) > 0 })
}

// checkpointedResources returns nil unless the API server is reachable and describes this cluster.
func (a *agent) checkpointedResources() map[string]bool {
	objects := a.state.Confirmed()
	if objects == nil {
		return nil
	}
	resources, err := objects.AllResources()
	if err != nil {
		return nil
	}
	wanted := map[string]bool{}
	for _, r := range resources {
		if len(r.Spec.Checkpoints) > 0 {
			wanted[r.Identity()] = true
		}
	}
	return wanted
}
