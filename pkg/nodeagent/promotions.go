package nodeagent

import (
	"context"
	"encoding/json"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/peerlink"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// instanceStopTimeout bounds the stop of the replicas when the host shuts down.
const instanceStopTimeout = 20 * time.Second

func (a *agent) initPromotions(now func() time.Duration) {
	channel := a.links.Channel("promotion", peerlink.ChannelConfig{
		Needed:    func() bool { return a.promotions.InUse() },
		OnMessage: func(from model.NodeID, key string, data []byte) { a.promotions.Receive(from, key, data) },
	})
	a.promotions = promotion.New(promotion.Config{
		Log: a.log.WithName("instances"), NodeName: a.opts.Node, Cluster: a.opts.Cluster, StateDir: a.opts.StateDir, RunDir: a.opts.RunDir,
		CgroupRoot: a.opts.CgroupRoot, Now: now, Snapshot: a.member.Snapshot, Send: channel.Send, OnChange: a.nodeChanged,
		OnWait: a.member.SetWait, Witness: a.depositOf,
		Objects: func() (*apicache.Reader, bool) {
			w := a.state.Objects()
			return w, w != nil && !w.FromJournal && a.state.Confirmed() != nil
		},
		Type: func(name string, spec json.RawMessage) resourcetype.Promotable { return a.types.Promotable(name, spec) },
		Variables: func(ctx context.Context, namespace string, spec json.RawMessage) (map[string]string, error) {
			return a.secrets.Variables(ctx, namespace, spec)
		},
		Holds: func(groupUID, uid string) bool {
			return !a.groups.HasBegun(a.member.Snapshot().Self.Generation) || a.monitor.Holds(groupUID, uid)
		},
	})
	a.state.Subscribe(clusterstate.Subscription{
		Membership: a.promotions.MembershipChanged,
		Object:     a.promotions.ObjectChanged,
		Assignments: func(changed []*v1alpha1.ResourceGroup) {
			if changed == nil {
				a.promotions.ObjectChanged(nil)
			}
			for _, g := range changed {
				a.promotions.ObjectChanged(g)
			}
		},
	})
}

// stopInstances ends a planned shutdown. An agent that merely exits leaves its instances running.
func (a *agent) stopInstances(ctx context.Context) {
	if a.evacuation.Empty.Load() {
		ctx, cancel := context.WithTimeout(ctx, instanceStopTimeout)
		defer cancel()
		a.promotions.StopInstances(ctx)
	}
}
