package operation

import (
	"cmp"
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Reinitialize lets an instance overwrite the data that it has refused to touch.
func Reinitialize(o *snapshot.Objects, res *v1alpha1.Resource, node string) (*Plan, error) {
	t, err := targetOf(o, res, node)
	if err != nil {
		return nil, err
	}
	i, primary := t.instance, t.set.Primary()
	switch {
	case i.Role == v1alpha1.RolePrimary:
		return nil, fmt.Errorf("%s is the primary of %s, and its data is never discarded: name a replica", node, t.name())
	case replication.Absent(i):
		return nil, fmt.Errorf("the instance of %s on %s cannot be reinitialized now: %s", t.name(), node, i.Message)
	case i.DataID == "":
		return nil, fmt.Errorf("the instance of %s on %s keeps no data that needs your consent to be overwritten (%s)", t.name(), node, describeInstance(i))
	}
	p := t.plan("reinitialize", "discard-data")
	p.failed = fmt.Sprintf("the data on %s was not discarded", node)
	p.Loses = []string{fmt.Sprintf("all data of %s on %s (id %s, %s) is overwritten", t.name(), node, i.DataID, cmp.Or(i.Reason, string(i.Role)))}
	if res.Spec.PostgreSQL != nil {
		p.Loses[0] += "; quorate-agent kept list on that host shows what is set aside"
	}
	p.Alternatives = []string{"leave the data as it is, and copy what you need from " + node + " first"}
	if i.Reason != v1alpha1.InstanceReasonDiverged && i.Reason != v1alpha1.InstanceReasonForeignData && i.Message != "" {
		p.Alternatives = append(p.Alternatives, "correct the cause, which may not be in the data: "+i.Message)
	}
	if primary == nil {
		p.Warning = "no primary runs, so this may be the only copy of the data"
		if replication.Unusable(i) == "" {
			p.Alternatives = append(p.Alternatives, replication.Choice{Kind: replication.Promote, Node: node, Cost: t.set.Loss(i)}.String())
		}
	}
	p.request([]request{{res, v1alpha1.DiscardDataAnnotation, node + "/" + i.DataID}}, t.discardProgress)
	return p, nil
}

// discardProgress reports whether the node no longer has the data, and the manager has recorded the request in an Event.
func (t *target) discardProgress(ctx context.Context, api client.Client) ([]await.Status, error) {
	now, err := t.reread(ctx, api)
	if err != nil {
		return nil, err
	}
	// An agent that has just restarted reports no id until it has looked at the data.
	i := now.instance
	looked := i.Empty || i.DataID != "" || i.Role == v1alpha1.RoleSyncing || i.Role == v1alpha1.RoleReplica || i.Role == v1alpha1.RolePrimary
	recorded := meta.IsStatusConditionTrue(now.res.Status.Conditions, v1alpha1.ResourceConditionDiscardRequested)
	st := await.Status{Name: now.name(), Text: describeInstance(i)}
	switch {
	case replication.Absent(i) || !looked || i.DataID == t.instance.DataID:
	case i.DataID != "" && !t.replacedBy(i):
		st.Text, st.Final = "the data has another id now, and is kept; "+st.Text, true
	default:
		st.Text, st.Done = "the data is discarded; "+st.Text, recorded
	}
	return []await.Status{st}, nil
}

// replacedBy reports whether a report with another id is of the new copy. A healthy PostgreSQL standby has an id too,
// which otherwise changes only with a promotion.
func (t *target) replacedBy(i *v1alpha1.ResourceInstance) bool {
	healthy := i.Fit || i.Reason == v1alpha1.InstanceReasonOutOfSync
	return t.res.Spec.PostgreSQL != nil && healthy && i.Primary == t.instance.Primary
}
