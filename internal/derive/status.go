package derive

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// Options are the inputs that the objects do not contain.
type Options struct {
	Now time.Time
	// ChangedAt dates the transitions of Nodes, groups and resources. The zero value means Now. A caller that does not
	// store the result sets it, because each call would otherwise report the same transition as new.
	ChangedAt time.Time
	// Refusal says why a Node may not join a cluster that requires validation. Without it, the manager's last verdict
	// stays. It is passed in because package assessment depends on this one.
	Refusal func(*snapshot.Objects, *v1alpha1.Node) string
	// AcceptedSpecs is set if the objects have their last accepted specs instead of the written ones, as on a host.
	// Only the manager can then tell that a refused edit has been corrected, so its verdict stays.
	AcceptedSpecs bool
}

func (opts Options) changed() time.Time { return cmp.Or(opts.ChangedAt, opts.Now) }

// All returns the objects with the statuses that the controllers would write if they made no decision. The objects
// must be sorted. Each step reads the results of the steps before it.
func All(o *snapshot.Objects, opts Options) *snapshot.Objects {
	out := *o
	out.Nodes = Nodes(&out, opts)
	out.Resources = Resources(&out, opts)
	out.Groups = groups(&out, opts)
	out.Cluster = Cluster(&out, opts.Now)
	out.Quorum = Quorum(&out, opts.Now)
	return &out
}

// Cluster returns a copy of the Cluster with its status, or nil if there is no Cluster.
func Cluster(o *snapshot.Objects, now time.Time) *v1alpha1.Cluster {
	if o.Cluster == nil {
		return nil
	}
	c := *o.Cluster
	c.Status = *status.Cluster(o, now)
	return &c
}

// Quorum returns a copy of the QuorumConfig with its status, or nil if there is no QuorumConfig.
func Quorum(o *snapshot.Objects, now time.Time) *v1alpha1.QuorumConfig {
	if o.Quorum == nil {
		return nil
	}
	q := *o.Quorum
	q.Status = *status.Quorum(o, now)
	return &q
}

// groups returns copies of the groups with their statuses. A group's status is written together with the decision
// about it, so decision.Round collects its inputs.
func groups(o *snapshot.Objects, opts Options) []*v1alpha1.ResourceGroup {
	round := decision.NewRound(o, 0, opts.Now)
	round.ChangedAt = opts.ChangedAt

	out := make([]*v1alpha1.ResourceGroup, len(o.Groups))
	for i, stored := range o.Groups {
		g := *stored
		g.Status = *round.Status(stored, i, nil)
		if opts.AcceptedSpecs {
			keepRefusal(&g.Status.Conditions, stored.Status.Conditions)
		}
		out[i] = &g
	}
	return out
}

// keepRefusal restores the conditions that report a refused spec. A refusal does not hide another reason for which the
// object is not ready.
func keepRefusal(conditions *[]metav1.Condition, stored []metav1.Condition) {
	if !meta.IsStatusConditionFalse(stored, v1alpha1.ConditionAccepted) {
		return
	}
	kept := []string{v1alpha1.ConditionAccepted, v1alpha1.ConditionLastAcceptedSpec}
	if meta.IsStatusConditionTrue(*conditions, v1alpha1.ConditionReady) {
		kept = append(kept, v1alpha1.ConditionReady, v1alpha1.ConditionStalled)
	}
	for _, c := range stored {
		if slices.Contains(kept, c.Type) {
			restore(conditions, c)
		}
	}
}

// restore puts a condition back as it was, with its transition time.
func restore(conditions *[]metav1.Condition, c metav1.Condition) {
	if derived := meta.FindStatusCondition(*conditions, c.Type); derived != nil {
		*derived = c
		return
	}
	*conditions = append(*conditions, c)
}
