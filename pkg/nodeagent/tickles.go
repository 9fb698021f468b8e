package nodeagent

import (
	"context"
	"fmt"
	"sync"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/internal/tickle"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/peerlink"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

// tickles connects the tickle ACKs of virtual IPs to the other agents.
type tickles struct {
	tickler *tickle.Tickler
	demand
}

// initTickles needs the links and the resource types.
func (a *agent) initTickles() error {
	t, err := a.types.Get(ipaddress.Name)
	if err != nil {
		return err
	}
	addresses, ok := t.(*ipaddress.Type)
	if !ok {
		return fmt.Errorf("resource type %s is a %T", ipaddress.Name, t)
	}
	log := a.log.WithName("tickle")
	var logOnce sync.Once
	channel := a.links.Channel("tickle", peerlink.ChannelConfig{
		Needed: func() bool { return a.tickles.needed(a.state.Objects, wantsTickles) },
		OnMessage: func(from model.NodeID, _ string, data []byte) {
			if err := a.tickles.tickler.Receive(data); err != nil {
				logOnce.Do(func() { log.Error(err, "Failed to decode a list of TCP connections; ignoring it", "node", from) })
			}
		},
	})
	a.tickles.tickler = tickle.New(log, func(message []byte) {
		if s := a.member.Snapshot().Settings; s != nil {
			for _, node := range s.Nodes {
				channel.Send(node.ID, "", message)
			}
		}
	})
	a.state.Subscribe(clusterstate.Subscription{Object: a.tickles.ObjectChanged})
	addresses.UseTickler(a.tickles.tickler)
	return nil
}

// Run shares and tickles connections until ctx ends.
func (t *tickles) Run(ctx context.Context) { t.tickler.Run(ctx) }

// ObjectChanged takes each changed object of the API cache. nil stands for all objects.
func (t *tickles) ObjectChanged(obj kube.Object) {
	if r, is := obj.(*v1alpha1.Resource); obj == nil || is && r.Spec.IPAddress != nil {
		t.current.Store(false)
	}
}

func wantsTickles(r *v1alpha1.Resource) bool {
	return r.Spec.IPAddress != nil && r.Spec.IPAddress.TickleACKs
}

// known returns the number of connections for the metric quorate_tickle_connections.
func (t *tickles) known() int {
	if t.tickler == nil {
		return 0
	}
	return t.tickler.Known()
}
