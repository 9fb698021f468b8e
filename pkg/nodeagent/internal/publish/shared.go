package publish

import (
	"context"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
)

// shared says that several nodes have the resource at once: its group has mode LoadBalanced. Of a resource whose group is gone nobody
// has anything to say that is not said already.
func (p *Publisher) shared(w *apicache.Reader, r *v1alpha1.Resource) (bool, error) {
	g, err := w.Group(kube.Key{Namespace: r.Namespace, Name: r.Spec.GroupName})
	if err != nil {
		return false, err
	}
	if g == nil {
		return snapshot.OnNode(r, p.cfg.NodeName) != nil, nil
	}
	return snapshot.Balanced(g), nil
}

// shown is what the object shows of this node's words: all that an owner says, or the node's own entry of status.members.
func (p *Publisher) shown(r *v1alpha1.Resource, shared bool) v1alpha1.ResourceStatus {
	if !shared {
		shown := r.Status
		shown.Conditions, shown.Members, shown.ForeignReservation, shown.Accepted = nil, nil, nil, nil
		shown.OriginalUID = ""
		return shown
	}
	m := snapshot.OnNode(r, p.cfg.NodeName)
	if m == nil {
		return v1alpha1.ResourceStatus{}
	}
	s := v1alpha1.ResourceStatus{
		Node: m.Node, Epoch: m.Epoch, ObservedGeneration: m.ObservedGeneration, State: m.State, Reason: m.Reason, Message: m.Message,
		Restarts: m.Restarts, LastTransitionTime: m.LastTransitionTime, OnlineSince: m.OnlineSince,
	}
	withBalancer(&s, m.Balancer)
	return s
}

// applyResource writes what this node says of a resource: as its owner, or into its own entry. The entries of one list are applied by a
// field manager for each node, or every write would take those of the other nodes away.
func (p *Publisher) applyResource(ctx context.Context, key kube.Key, s v1alpha1.ResourceStatus, shared bool) error {
	if !shared {
		return p.apply(ctx, "Resource", key, s, v1alpha1.AgentFieldManager)
	}
	entry := v1alpha1.ResourceMember{
		Node: s.Node, Epoch: s.Epoch, ObservedGeneration: s.ObservedGeneration, State: s.State, Reason: s.Reason, Message: s.Message,
		Restarts: s.Restarts, LastTransitionTime: s.LastTransitionTime, OnlineSince: s.OnlineSince,
	}
	if len(s.Members) > 0 {
		entry.Balancer = s.Members[0].Balancer
	}
	return p.apply(ctx, "Resource", key, v1alpha1.ResourceStatus{Members: []v1alpha1.ResourceMember{entry}},
		v1alpha1.AgentMemberManager+p.cfg.NodeName)
}

// addBalancer adds what this node answers of a shared address; what was said before stays while that is not known.
func (p *Publisher) addBalancer(status *v1alpha1.ResourceStatus, uid string, before *v1alpha1.ResourceStatus, shared bool) {
	if !shared {
		return
	}
	told, known := p.cfg.Source.BalancerStatus(uid)
	if !known && len(before.Members) > 0 {
		told = before.Members[0].Balancer
	}
	withBalancer(status, told)
}

// withBalancer puts what this node answers into a status that it writes into its own entry.
func withBalancer(s *v1alpha1.ResourceStatus, told *v1alpha1.BalancerStatus) {
	if told != nil {
		s.Members = []v1alpha1.ResourceMember{{Node: s.Node, Balancer: told}}
	}
}
