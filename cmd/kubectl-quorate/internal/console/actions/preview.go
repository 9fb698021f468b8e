package actions

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/feed"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// maxRows is the length at which a preview cuts each of its lists.
const maxRows = 50

// Preview is what the template "plan" shows. The template "confirmation" renders the hidden fields of the form that confirms it.
type Preview struct {
	// Err is why the plan is invalid or has failed, and Denied why the user may not apply it.
	Err    error
	Denied string
	// Outdated says that a submission was not carried out, because it confirmed other effects than these.
	Outdated bool
	// Posted says that the page answers a POST.
	Posted bool
	// Empty says that there is nothing to change.
	Empty bool
	// NoQuorum says that the cluster has no quorum afterwards, and HadQuorum that it has one now.
	NoQuorum, HadQuorum bool

	Warnings rows[string]
	Changes  []replica.Change
	Created  []string
	Deleted  rows[deletion.Object]
	// Effects are the actions that the user asks for, and SideEffects the others.
	Effects, SideEffects rows[effect]
	// Blocked are the groups that do not end up where they should.
	Blocked rows[effect]
	Answers []string
	// Loses is the data that the plan would lose, and Alternatives what the user could do instead.
	Loses, Alternatives []string
	Note                string
	Command             string

	// Digest stands for the effects, and Once identifies the form.
	Digest, Once, CSRF string

	plan    *operation.Plan
	objects *snapshot.Objects
}

// rows is the beginning of a list.
type rows[T any] struct {
	Shown []T
	Total int
}

func (r *rows[T]) add(row T) {
	if r.Total++; r.Total <= maxRows {
		r.Shown = append(r.Shown, row)
	}
}

// Hidden returns the number of rows that are not shown.
func (r rows[T]) Hidden() int { return r.Total - len(r.Shown) }

// effect is what happens to a group.
type effect struct {
	whatif.Action
	// New says that the plan creates the group, which has no page yet.
	New bool
}

// Path returns the path of the group's page.
func (e effect) Path() string {
	namespace, name, _ := strings.Cut(e.Group, "/")
	return web.GroupPath(namespace, name)
}

// Tone returns the style of the effect.
func (e effect) Tone() string {
	switch {
	case e.stops():
		return "bad"
	case e.Disturbs():
		return "warn"
	}
	return "ok"
}

func (e effect) stops() bool {
	return e.Action.Action == whatif.Offline || e.Action.Action == whatif.Fail
}

// Ready reports whether the user can confirm the plan.
func (p *Preview) Ready() bool { return p.Err == nil && p.Denied == "" && !p.Empty }

// Status returns the HTTP status for a page that shows the preview.
func (p *Preview) Status() int {
	_, conflict := errors.AsType[*operation.ConflictError](p.Err)
	switch {
	case p.Denied != "", apierrors.IsForbidden(p.Err):
		return http.StatusForbidden
	case p.Outdated, conflict:
		return http.StatusConflict
	case p.Err != nil:
		return http.StatusUnprocessableEntity
	}
	return http.StatusOK
}

// Preview predicts the effects of a new plan. It changes nothing.
func (a *Actions) Preview(r *web.Request, plan *operation.Plan) *Preview {
	return a.preview(r, a.read(r), plan)
}

func (a *Actions) preview(r *web.Request, c cluster, plan *operation.Plan) *Preview {
	p := a.predict(r, c, plan)
	needs := make([]feed.Access, 0, len(plan.Needs()))
	for _, access := range plan.Needs() {
		needs = append(needs, feed.Access(access))
	}
	// The API server checks the rest before anything is deleted.
	p.Denied = r.Denied(needs[:min(len(needs), maxRows)]...)
	return p
}

func (a *Actions) predict(r *web.Request, c cluster, plan *operation.Plan) *Preview {
	p := &Preview{Once: rand.Text(), CSRF: r.CSRF, Posted: r.Method == http.MethodPost, plan: plan, objects: c.objects}
	a.predicting.Lock()
	// The user may have left the page while it waited for its turn.
	if p.Err = r.Context().Err(); p.Err == nil {
		p.Err = plan.Predict(c.objects, a.env.Now(), true)
	}
	a.predicting.Unlock()
	if p.Err != nil {
		return p
	}
	p.Empty, p.Answers, p.Note, p.Command = plan.Empty(), plan.Answers, plan.Note, plan.Command()
	p.NoQuorum, p.HadQuorum = !plan.Follows.Quorate, c.objects.Cluster != nil && c.objects.Cluster.Status.Quorate
	p.Loses, p.Alternatives = plan.Loses, plan.Alternatives
	p.listObjects()
	p.listEffects()
	warnings := slices.Concat([]string{plan.Warning}, plan.Cautions(), plan.GitOpsWarnings())
	p.Digest = digest(plan, warnings)
	p.warn(c.incomplete, staleness(r.State))
	p.warn(warnings...)
	return p
}

func (p *Preview) warn(warnings ...string) {
	for _, warning := range warnings {
		if warning != "" {
			p.Warnings.add(warning)
		}
	}
}

func staleness(state *feed.State) string {
	why := state.Disconnected
	if stale := state.Stale(); len(stale) > 0 {
		why = stale[0].Message
	}
	if why == "" {
		return ""
	}
	return "this preview uses the last known state, and may be wrong: " + why
}

func (p *Preview) listObjects() {
	for _, c := range p.plan.Changes {
		p.Changes = append(p.Changes, withoutToken(c))
	}
	for _, object := range p.plan.Created() {
		p.Created = append(p.Created, operation.Describe(object))
	}
	if d := p.plan.Deletion(); d != nil {
		for _, object := range d.Objects {
			p.Deleted.add(object)
		}
	}
}

// withoutToken removes the part of a request annotation that differs in each plan.
func withoutToken(c replica.Change) replica.Change {
	switch c.Field {
	case replica.FieldMove:
		c.From, c.To = snapshot.ParseMove(c.From).Target, snapshot.ParseMove(c.To).Target
	case v1alpha1.SimulateFailureAnnotation:
		c.From, c.To = "", "a new request"
	default:
	}
	return c
}

func (p *Preview) effectOf(action whatif.Action) effect {
	return effect{Action: action, New: slices.Contains(p.Created, "ResourceGroup "+action.Group)}
}

func (p *Preview) listEffects() {
	// Groups that stop come first, so that a long list does not hide them.
	for _, stopping := range []bool{true, false} {
		for _, action := range p.plan.Follows.Actions {
			switch e := p.effectOf(action); {
			case e.stops() != stopping:
			case p.plan.IsSideEffect(action):
				p.SideEffects.add(e)
			default:
				p.Effects.add(e)
			}
		}
	}
	if p.NoQuorum {
		return // the reason is the same for all groups
	}
	blocked := map[string]string{}
	for group, why := range p.plan.Follows.Unplaced {
		blocked[group] = cmp.Or(why.Message, why.Reason)
	}
	maps.Copy(blocked, p.plan.Waits)
	for _, group := range slices.Sorted(maps.Keys(blocked)) {
		p.Blocked.add(p.effectOf(whatif.Action{Group: group, Message: blocked[group]}))
	}
}

// digest covers everything that the user confirms. It leaves out the explanations, which may contain times.
func digest(plan *operation.Plan, warnings []string) string {
	sum := sha256.New()
	add := func(parts ...string) { _, _ = fmt.Fprintf(sum, "%q\n", parts) }
	add(plan.Verb, plan.Command(), strconv.FormatBool(plan.Follows.Quorate))
	add(warnings...)
	add(plan.Answers...)
	add(plan.Loses...)
	for _, object := range plan.Subjects() {
		add(operation.Describe(object), string(object.GetUID()))
	}
	for _, object := range plan.Created() {
		add(operation.Describe(object), string(operation.SpecJSON(object)))
	}
	for _, c := range plan.Changes {
		c = withoutToken(c)
		add(string(c.Field), c.From, c.To)
	}
	if d := plan.Deletion(); d != nil {
		for _, object := range d.Objects {
			add(object.Nodes...)
		}
	}
	for _, action := range plan.Follows.Actions {
		add(action.Group, string(action.Action), action.From, action.To, action.Reason)
		if action.Action == whatif.Change {
			add(action.Message) // it names the resources that stop
		}
	}
	add(slices.Sorted(maps.Keys(plan.Waits))...)
	add(slices.Sorted(maps.Keys(plan.Follows.Unplaced))...)
	return hex.EncodeToString(sum.Sum(nil))
}
