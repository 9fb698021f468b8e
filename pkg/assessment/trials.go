package assessment

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// begun is when all trials begin: what they find must not depend on the hour.
var begun = time.Date(2026, time.January, 1, 12, 0, 0, 0, time.UTC)

// trials are what would happen to the cluster at its full strength: every node up, every group where policy puts it first.
type trials struct {
	// refused says why there are none.
	refused string
	start   whatif.Step
	world   *whatif.World
}

// tryOut places all groups, once for all checks.
func (s *scene) tryOut() *trials {
	if s.trials != nil {
		return s.trials
	}
	s.trials = &trials{}
	if size := len(s.Groups) * len(s.Nodes); s.opts.MostTrials > 0 && size > s.opts.MostTrials {
		s.trials.refused = fmt.Sprintf(manual.Commands("%d groups on %d nodes are too many for the manager to simulate failures: run `kubectl quorate validate`"),
			len(s.Groups), len(s.Nodes))
		return s.trials
	}
	s.trials.world = whatif.New(whatif.Options{Objects: s.atFullStrength(), Now: begun})
	var err error
	if s.trials.start, err = s.trials.world.Start(); err != nil {
		s.trials.refused = err.Error()
	}
	return s.trials
}

// placed is tryOut for what asks where groups are; open is what is found instead when that cannot be told.
func (s *scene) placed() (t *trials, open []Finding) {
	t = s.tryOut()
	switch {
	case t.refused != "":
		open = []Finding{unknown(s.clusterRef(), "%s", t.refused)}
	case !t.start.Quorate:
		open = []Finding{unknown(s.clusterRef(), "the cluster has no quorum even with all nodes up: see the Quorum check")}
	}
	return t, open
}

// atFullStrength are the objects without any state but what hosts have.
func (s *scene) atFullStrength() *snapshot.Objects {
	o := *s.Objects
	o.Nodes = make([]*v1alpha1.Node, 0, len(s.Nodes))
	for _, n := range s.Nodes {
		c := *n
		c.Status = v1alpha1.NodeStatus{ID: n.Status.ID}
		if a := n.Status.Agent; a != nil {
			c.Status.Agent = &v1alpha1.AgentStatus{Guards: a.Guards, Disks: a.Disks, Images: a.Images, CanFence: a.CanFence}
		}
		o.Nodes = append(o.Nodes, &c)
	}
	return &o
}

// lose lets nodes fail together, from the start.
func (t *trials) lose(nodes ...string) (whatif.Step, error) {
	return t.world.Clone().Do(whatif.Event{Text: string(whatif.NodeDown) + "=" + strings.Join(nodes, ","), Kind: whatif.NodeDown, Nodes: nodes})
}

// homeless are the groups that have no node after a step, and had one before it, with why.
func (t *trials) homeless(step *whatif.Step) (groups []string, why string) {
	for _, group := range slices.Sorted(maps.Keys(step.Unplaced)) {
		if _, before := t.start.Unplaced[group]; before {
			continue
		}
		if len(groups) == 0 {
			u := step.Unplaced[group]
			why = strings.TrimSuffix(u.Reason+": "+u.Message, ": ")
		}
		groups = append(groups, group)
	}
	return groups, why
}

// invalidGroups reports the groups that no trial can start. One that is still running would not survive the loss of its node.
func (t *trials) invalidGroups() []Finding {
	var groups, refs []string
	for _, group := range slices.Sorted(maps.Keys(t.start.Unplaced)) {
		if t.start.Unplaced[group].Reason == string(model.ReasonInvalid) {
			groups, refs = append(groups, group), append(refs, "ResourceGroup/"+group)
		}
	}
	if len(groups) == 0 {
		return nil
	}
	return []Finding{warning(refs, "%s cannot start or fail over until the spec is accepted: see the Objects check", some(groups))}
}

// failures lets something fail in turn, and says what that costs: quorum, or groups that nobody takes.
func (s *scene) failures(losses map[string][]string, what string) []Finding {
	t, open := s.placed()
	if open != nil {
		return open
	}
	found := t.invalidGroups()
	for _, name := range slices.Sorted(maps.Keys(losses)) {
		refs := make([]string, 0, len(losses[name]))
		for _, n := range losses[name] {
			refs = append(refs, "Node/"+n)
		}
		step, err := t.lose(losses[name]...)
		if err != nil {
			found = append(found, unknown(refs, "the loss of %s %s could not be simulated: %v", what, name, err))
			continue
		}
		groups, why := t.homeless(&step)
		switch {
		case !step.Quorate:
			found = append(found, warning(refs, "if %s %s fails, the cluster loses quorum and every group stops: add a witness, "+
				"or nodes in another fault domain", what, name))
		case len(groups) > 0:
			for _, g := range groups {
				refs = append(refs, "ResourceGroup/"+g)
			}
			advice := "add possible owners or capacity"
			if step.Unplaced[groups[0]].Reason == string(model.ReasonNotPromotable) {
				advice = manual.Commands("use synchronous replication, or be ready to run kubectl quorate promote")
			}
			advice = s.adviceWithPinnedAPI(advice, groups)
			found = append(found, warning(refs, "if %s %s fails, no node can run %s (%s): %s", what, name, some(groups), why, advice))
		}
	}
	return found
}

func singleFailures(s *scene) []Finding {
	losses := map[string][]string{}
	if len(s.Nodes) == 1 {
		return []Finding{warning(nodeRefs(s.Nodes), "the cluster has only one node, so no group can fail over")}
	}
	for _, n := range s.Nodes {
		losses[n.Name] = []string{n.Name}
	}
	return s.failures(losses, "node")
}

// faultDomains lets all nodes of a domain fail together. One with a single node is that node.
func faultDomains(s *scene) []Finding {
	losses := map[string][]string{}
	for _, n := range s.Nodes {
		if n.Spec.FaultDomain != "" {
			losses[n.Spec.FaultDomain] = append(losses[n.Spec.FaultDomain], n.Name)
		}
	}
	maps.DeleteFunc(losses, func(_ string, nodes []string) bool { return len(nodes) < 2 })
	if len(losses) == 0 {
		return nil
	}
	return s.failures(losses, "fault domain")
}

// placement looks for groups that run nowhere even when every node is up.
func placement(s *scene) []Finding {
	t, open := s.placed()
	if open != nil {
		return open
	}
	var found []Finding
	for _, group := range slices.Sorted(maps.Keys(t.start.Unplaced)) {
		u := t.start.Unplaced[group]
		if u.Reason == string(model.ReasonPriorityZero) || u.Reason == string(model.ReasonInvalid) {
			continue // it is wanted so, or Objects tells of it
		}
		found = append(found, fail([]string{"ResourceGroup/" + group}, "no node can run the group, even with all nodes up (%s): %s",
			u.Reason, strings.TrimSuffix(u.Message, ".")))
	}
	return found
}
