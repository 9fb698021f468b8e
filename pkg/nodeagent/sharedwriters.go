package nodeagent

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/sharedwriters"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/peerlink"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/snapshot"
)

// writerDemand keeps the mesh up for disks with shared writers, also on a node that has left their group and must retire its key.
type writerDemand struct{ demand }

// ObjectChanged takes each changed object of the API cache. nil stands for all objects.
func (d *writerDemand) ObjectChanged(obj kube.Object) {
	if r, is := obj.(*v1alpha1.Resource); obj == nil || is && r.Spec.PhysicalDisk != nil {
		d.current.Store(false)
	}
}

// writerPeers connects the disks with shared writers to the other agents.
func (a *agent) writerPeers() *sharedwriters.Peers {
	peers := &sharedwriters.Peers{View: a.memberNames, Local: a.answerForKey}
	channel := a.links.Channel(sharedwriters.Channel, peerlink.ChannelConfig{
		Needed:    func() bool { return a.writers.needed(a.state.Objects, snapshot.SharedWriters) },
		OnMessage: peers.Receive,
	})
	a.state.Subscribe(clusterstate.Subscription{Object: a.writers.ObjectChanged})
	peers.Send = func(to model.NodeID, id string, data []byte) {
		a.writers.inUse.Store(true) // an agent that has restarted during an API outage may have no objects
		channel.Send(to, id, data)
	}
	return peers
}

func (a *agent) memberNames() map[model.NodeID]string {
	names := map[model.NodeID]string{}
	if s := a.member.Snapshot(); s.Acting && s.View != nil {
		for _, m := range s.View.Members {
			names[m.ID] = state.NodeName(s.Settings, m.ID)
		}
	}
	return names
}

func (a *agent) answerForKey(key reservation.Key) sharedwriters.Answer {
	if !a.groups.HasBegun(a.member.Snapshot().Self.Generation) {
		return "" // running disks may not have been adopted yet
	}
	return a.monitor.AnswerFor(key)
}
