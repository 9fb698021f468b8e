package operation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

const (
	// maxNudges bounds the requests that bring the group to the node. The manager refuses one that overtakes the node's report.
	maxNudges     = 5
	nudgeInterval = 2 * time.Second
)

// Promote forces the promotion of an instance that may lack acknowledged writes. The group needs all its promotable resources, so the
// plan also forces those that are not fit on the node. user is recorded with the promotion.
func Promote(o *snapshot.Objects, res *v1alpha1.Resource, node, user string, now time.Time) (*Plan, error) {
	t, err := targetOf(o, res, node)
	if err == nil {
		err = t.checkPromotion()
	}
	if err != nil {
		return nil, err
	}
	p := t.plan("promote", "force-promotion")
	p.failed = fmt.Sprintf("%s was not promoted", node)
	p.promotion = &promotion{target: t, versions: map[string]string{}}
	var requests []request
	for _, other := range t.promotable() {
		if other.res != res && other.instance.Fit {
			continue
		}
		if why := replication.Unusable(other.instance); why != "" {
			return nil, fmt.Errorf("%s cannot be promoted on %s: %s%s", other.name(), node, why, other.alternatives())
		}
		requests = append(requests, request{other.res, v1alpha1.ForcePromotionAnnotation, node + "/" + other.instance.RecordVersion + "/" + user})
		p.promotion.versions[other.res.Identity()] = other.instance.RecordVersion
		p.Loses = append(p.Loses, fmt.Sprintf("promoting %s on %s %s", other.name(), node, other.set.Loss(other.instance)))
		if other.res != res {
			p.cautions = append(p.cautions, fmt.Sprintf("%s is in the same group, and its promotion is forced too", other.name()))
		}
	}
	for _, c := range t.otherChoices() {
		p.Alternatives = append(p.Alternatives, c.String())
	}
	p.request(requests, p.promotion.progress)
	moved := Move(t.group, node, now)
	p.events[0].Objects.Groups = collect(moved.after).Groups
	p.stuck, p.expected = moved.stuck, func(a whatif.Action) bool { return a.Group == snapshot.Key(t.group).String() }
	p.needs = append(p.needs, AccessTo("patch", t.group))
	return p, nil
}

// checkPromotion refuses a forced promotion that is not needed or not possible.
func (t *target) checkPromotion() error {
	key, node, primary := snapshot.Key(t.group), t.instance.Node, t.set.Primary()
	switch {
	case primary != nil && primary.Node == node:
		return fmt.Errorf("%s is already the primary of %s", node, t.name())
	case t.instance.Fit:
		return fmt.Errorf(manual.Commands("%s is fit for promotion, so nothing has to be forced: run kubectl quorate move %s %s -n %s"), node, key.Name, node, key.Namespace)
	case t.res.Spec.PostgreSQL != nil && t.instance.Reason == v1alpha1.InstanceReasonDiverged: // it never catches up, and may be the better copy
	case primary != nil && t.res.Status.State != v1alpha1.ResourceFailed:
		return fmt.Errorf(manual.Commands("the primary of %s runs on %s, and %s lacks its writes: wait until %[3]s has caught up, then run kubectl quorate move"),
			t.name(), primary.Node, node)
	case !slices.ContainsFunc(t.set, func(i v1alpha1.ResourceInstance) bool { return !i.Empty }):
		return fmt.Errorf(manual.Commands("no node has data of %s: restore its data (for PostgreSQL, with kubectl quorate restore-database), or delete the resource and create it again to start empty"), t.name())
	}
	return nil
}

func (t *target) otherChoices() []replication.Choice {
	primary := t.set.Primary()
	return slices.DeleteFunc(t.set.Choices(), func(c replication.Choice) bool {
		alreadyThere := c.Kind == replication.Move && primary != nil && primary.Node == c.Node
		return alreadyThere || c.Node == t.instance.Node && c.Kind != replication.Wait
	})
}

// alternatives ends an error message with the other choices, if there are any.
func (t *target) alternatives() string {
	if choices := t.otherChoices(); len(choices) > 0 {
		return "; you can " + replication.Sentence(choices)
	}
	return ""
}

// promotion follows a forced promotion, and brings the group to the node.
type promotion struct {
	target *target
	// versions are those of the forced instances' records, by the identity of the resource.
	versions map[string]string
	nudges   int
	nudged   time.Time
}

func (p *promotion) progress(ctx context.Context, api client.Client) ([]await.Status, error) {
	now, err := p.target.reread(ctx, api)
	if err != nil {
		return nil, err
	}
	return p.advance(now, func(nudge *Plan) error { return nudge.Apply(ctx, api) })
}

// advance judges the current state, and passes any change that the group needs to apply.
func (p *promotion) advance(now *target, apply func(*Plan) error) (_ []await.Status, err error) {
	node, primary := now.instance.Node, now.set.Primary()
	st := await.Status{Name: now.name(), Text: describeInstance(now.instance) + "; " + autonomy.Where(now.group)}
	if why := await.NotReady(now.group.Status.Conditions); why != "" && now.instance.Fit && now.group.Status.Owner == "" {
		st.Text += ": " + why
	}
	switch {
	case primary != nil && primary.Node == node:
		st.Done = now.group.Status.Owner == node && now.group.Status.State == v1alpha1.GroupOnline
		st.Final, st.Tentative = now.group.Status.State == v1alpha1.GroupFailed, !st.Done
	case primary != nil && now.res.Status.State == v1alpha1.ResourceOnline && !p.replaces(primary):
		st.Text, st.Final = primary.Node+" has become the primary in the meantime", true
	case now.instance.Fit:
		err = p.nudge(now.group, node, apply)
	case !replication.Absent(now.instance) && now.instance.RecordVersion != p.target.instance.RecordVersion:
		st.Text = "the replication record has changed since the request, so the request no longer applies; " + st.Text
		st.Final, st.Tentative = true, true
	}
	return []await.Status{st}, err
}

// replaces reports whether the plan was to promote a diverged copy in place of this primary.
func (p *promotion) replaces(primary *v1alpha1.ResourceInstance) bool {
	planned := p.target.set.Primary()
	return p.target.instance.Reason == v1alpha1.InstanceReasonDiverged && planned != nil && planned.Node == primary.Node
}

// nudge asks for a move to the node, or for a retry if the group has failed there. A group that waits for any fit node needs neither,
// but one that is pending elsewhere, was given up or has priority 0 does.
func (p *promotion) nudge(g *v1alpha1.ResourceGroup, node string, apply func(*Plan) error) error {
	a := snapshot.Assignment(g.Status.Assignment)
	underWay := a.Node == "" && a.Target == node || a.Node == node && g.Status.State != v1alpha1.GroupFailed ||
		strings.HasPrefix(g.Annotations[v1alpha1.MoveToAnnotation], node+"/")
	if underWay || p.nudges == maxNudges || time.Since(p.nudged) < nudgeInterval {
		return nil
	}
	p.nudges, p.nudged = p.nudges+1, time.Now()
	if a.Node == node {
		return apply(SetGroupState(g, v1alpha1.DesiredOnline))
	}
	return apply(Move(g, node, time.Now()))
}
