package operation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// Predict fills in the effects of the plan on the cluster o, or returns the reason why it would be refused. now and live are
// as in whatif.Options.
func (r *Plan) Predict(o *snapshot.Objects, now time.Time, live bool) error {
	if r.predict != nil {
		return r.predict(o, now, live)
	}
	return r.simulate(o, now, live)
}

func (r *Plan) simulate(o *snapshot.Objects, now time.Time, live bool) error {
	var wrong []error
	for _, problem := range whatif.Prepare(o, r.Events()) {
		wrong = append(wrong, errors.New(problem.Message))
	}
	if len(wrong) > 0 {
		return errors.Join(wrong...)
	}
	world := whatif.New(whatif.Options{Objects: o, Now: now, Live: live})
	result, err := world.Run(r.Events())
	if err != nil {
		return err
	}
	r.Follows = result.Steps[len(result.Steps)-1]
	for _, a := range r.Follows.Actions {
		if a.Reason == string(model.ReasonMoveRefused) {
			return fmt.Errorf("%s cannot be moved: %s", a.Group, cmp.Or(a.Refusal, a.Message))
		}
	}
	if r.Changes == nil {
		r.Changes = []replica.Change{}
	}
	r.findBlocked(world)
	r.findSideEffects()
	r.findUnsavedFiles(o)
	r.followMigrations(o)
	if r.idle != nil && len(r.Follows.Actions) == 0 && len(r.Waits) == 0 {
		r.Note = r.idle()
	}
	if g, ok := r.before.(*v1alpha1.ResourceGroup); ok && r.Verb == string(replica.VerbOnline) && len(r.Follows.Actions) == 0 {
		r.Note = world.StayOffline()[snapshot.Key(g).String()]
	}
	r.narrow(result.Steps[0].Unplaced)
	return nil
}

// findBlocked finds the groups that are not where they were asked to be, even when all has settled.
func (r *Plan) findBlocked(world *whatif.World) {
	r.Waits = map[string]string{}
	if r.stuck == nil {
		return
	}
	// Each of the world's lookups takes time in proportion to the size of the cluster.
	var groups []*v1alpha1.ResourceGroup
	if g, ok := r.before.(*v1alpha1.ResourceGroup); ok {
		groups = append(groups, world.Group(snapshot.Key(g)))
	} else {
		groups = world.Objects().Groups
	}
	decided := sync.OnceValue(func() policy.Result { return policy.Plan(world.Snapshot(), world.Now()) })
	for _, g := range groups {
		if g != nil && r.stuck(g) {
			r.Waits[snapshot.Key(g).String()] = cmp.Or(decided().Groups[snapshot.Key(g)].Message, "the manager would take no action now")
		}
	}
}

// findSideEffects are the actions that nobody has asked for, starts aside.
func (r *Plan) findSideEffects() {
	r.Unexpected = append([]string{}, r.cautions...)
	for _, a := range r.Follows.Actions {
		if r.IsSideEffect(a) {
			r.Unexpected = append(r.Unexpected, strings.TrimSuffix(fmt.Sprintf("%s of %s: %s", a.Action, a.Group, a.Message), ": "))
		}
	}
}

// narrow leaves out the groups that nothing happens to, and what was without a home before.
func (r *Plan) narrow(before map[string]whatif.Unplaced) {
	affected := map[string]bool{}
	for _, a := range r.Follows.Actions {
		affected[a.Group] = true
	}
	others := func(group string) bool {
		return r.Waits[group] == "" && !strings.HasSuffix(r.Object, " "+group) && !affected[group]
	}
	maps.DeleteFunc(r.Follows.Placement, func(group, _ string) bool { return others(group) })
	maps.DeleteFunc(r.Follows.Unplaced, func(group string, _ whatif.Unplaced) bool {
		_, known := before[group]
		return known && others(group)
	})
}

// IsSideEffect reports whether a predicted action stops or moves something that the user did not name.
func (r *Plan) IsSideEffect(a whatif.Action) bool {
	return a.Action != whatif.Online && (r.expected == nil || !r.expected(a))
}
