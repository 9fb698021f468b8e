package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
	"github.com/quorate/quorate/pkg/whatif/show"
)

// request is an edit of one object, and what follows from it. Its JSON form is part of the command line's interface.
type request struct {
	Verb string `json:"verb"`
	// Object is what is edited, such as "Node node-a".
	Object string `json:"object"`
	// Changes are its fields, with their values before and after; none when all is as asked for already.
	Changes []replica.Change `json:"changes"`
	// Follows is what happens to groups then.
	Follows whatif.Step `json:"follows"`
	// Waits are the groups that are not where they were asked to be even when all has settled, each with the reason.
	Waits map[string]string `json:"waits"`
	// Answers are what each member of a balancer is to answer then, a sentence each; none for anything else.
	Answers []string `json:"answers,omitempty"`
	// Unexpected is what is stopped or moved though it was not named.
	Unexpected []string `json:"unexpected"`
	// Warning is something else to know before the next step; empty for nothing.
	Warning string `json:"warning,omitempty"`
	// Note says why the plan is empty, where that is not obvious.
	Note string `json:"note,omitempty"`
	// Changed says that the edit was made, Done that all was seen as asked for, and Message what was missing.
	Changed bool   `json:"changed"`
	Done    bool   `json:"done"`
	Message string `json:"message,omitempty"`

	before, after client.Object
	// reapply makes the edit on the object as it is by then, for fields that are lists: a patch replaces those as a whole, with what others have
	// written meanwhile. Nil if after will do.
	reapply func(now client.Object)
	// applied holds after for the what-if.
	applied *snapshot.Objects
	// expected says that an action is what was asked for: who asks for it needs no warning of it.
	expected func(whatif.Action) bool
	// stuck says of a group, as it is when all has settled, that it is not where it was asked to be.
	stuck func(*v1alpha1.ResourceGroup) bool
	// idle returns the Note for a plan without actions in which nothing is blocked. It may be nil.
	idle func() string
	// progress tells how far it has come; failed begins the sentence that it has not.
	progress func(ctx context.Context, api client.Reader) ([]await.Status, error)
	failed   string
	// managerOnly says that the manager confirms the request without any agent.
	managerOnly bool
}

// edit notes the change of a field.
func (r *request) edit(field replica.Field, from, to string) {
	if from != to {
		r.Changes = append(r.Changes, replica.Change{Field: field, From: from, To: to})
	}
}

// editAgain writes the edit of the newest object, and fails with a conflict if somebody else writes in between.
func (r *request) editAgain(ctx context.Context, api client.Client, opts []client.PatchOption) error {
	now := r.after.DeepCopyObject().(client.Object)
	if err := api.Get(ctx, client.ObjectKeyFromObject(now), now); err != nil {
		return err
	}
	before := now.DeepCopyObject().(client.Object)
	r.reapply(now)
	if err := api.Patch(ctx, now, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), opts...); err != nil {
		return err
	}
	r.after = now
	return nil
}

// predict finds out what follows, or that it would be refused.
func (r *request) predict(o *snapshot.Objects, now time.Time, live bool) error {
	event := whatif.Event{Text: r.Verb, Kind: whatif.Apply, Objects: r.applied}
	var wrong []error
	for _, problem := range whatif.Prepare(o, []whatif.Event{event}) {
		wrong = append(wrong, errors.New(problem.Message))
	}
	if len(wrong) > 0 {
		return errors.Join(wrong...)
	}
	world := whatif.New(whatif.Options{Objects: o, Now: now, Live: live})
	result, err := world.Run([]whatif.Event{event})
	if err != nil {
		return err
	}
	r.Follows = result.Steps[len(result.Steps)-1]
	for _, a := range r.Follows.Actions {
		if a.Reason == string(model.ReasonMoveRefused) {
			return fmt.Errorf("%s cannot be moved: %s", a.Group, strings.TrimPrefix(a.Message, "the move was refused: "))
		}
	}
	if r.Changes == nil {
		r.Changes = []replica.Change{}
	}
	r.findBlocked(o, world)
	r.findSideEffects()
	r.findUnsavedFiles(o)
	if r.idle != nil && len(r.Follows.Actions) == 0 && len(r.Waits) == 0 {
		r.Note = r.idle()
	}
	r.narrow(result.Steps[0].Unplaced)
	return nil
}

// findBlocked finds the groups that are not where they were asked to be, even when all has settled.
func (r *request) findBlocked(o *snapshot.Objects, world *whatif.World) {
	r.Waits = map[string]string{}
	for _, g := range o.Groups {
		key := snapshot.Key(g)
		if now := world.Group(key); now != nil && r.stuck != nil && r.stuck(now) {
			_, note := world.Explain(key)
			r.Waits[key.String()] = cmp.Or(note.Message, "the manager would take no action now")
		}
	}
}

// findSideEffects are the actions that nobody has asked for, starts aside.
func (r *request) findSideEffects() {
	if r.Unexpected == nil {
		r.Unexpected = []string{}
	}
	for _, a := range r.Follows.Actions {
		if a.Action != whatif.Online && (r.expected == nil || !r.expected(a)) {
			r.Unexpected = append(r.Unexpected, strings.TrimSuffix(fmt.Sprintf("%s of %s: %s", a.Action, a.Group, a.Message), ": "))
		}
	}
}

// narrow leaves out the groups that nothing happens to, and what was without a home before.
func (r *request) narrow(before map[string]whatif.Unplaced) {
	others := func(group string) bool {
		return r.Waits[group] == "" && !strings.HasSuffix(r.Object, " "+group) &&
			!slices.ContainsFunc(r.Follows.Actions, func(a whatif.Action) bool { return a.Group == group })
	}
	maps.DeleteFunc(r.Follows.Placement, func(group, _ string) bool { return others(group) })
	maps.DeleteFunc(r.Follows.Unplaced, func(group string, _ whatif.Unplaced) bool {
		_, known := before[group]
		return known && others(group)
	})
}

// outcome is the exit code of a dry run: whether all would be as asked for, and nothing without a home.
func (r *request) outcome() error {
	code := whatif.ExitCode(r.Follows)
	if code == whatif.ExitPlaced && len(r.Waits) > 0 {
		code = whatif.ExitUnplaced
	}
	if code != whatif.ExitPlaced {
		return cli.ExitError(code)
	}
	return nil
}

// write shows it to people.
func (r *request) write(out io.Writer) error {
	var text strings.Builder
	if len(r.Changes) == 0 {
		fmt.Fprintf(&text, "%s: already set, nothing to change\n", r.Object)
	}
	for _, c := range r.Changes {
		way := c.To
		if c.From != "" {
			way = c.From + " -> " + c.To
		}
		fmt.Fprintf(&text, "%s: %s: %s\n", r.Object, c.Field, way)
	}
	text.WriteString("\n")
	if err := show.Step(&text, "Plan", &r.Follows); err != nil {
		return err
	}
	if r.Note != "" {
		fmt.Fprintf(&text, "  %s\n", r.Note)
	}
	for _, group := range slices.Sorted(maps.Keys(r.Waits)) {
		if _, told := r.Follows.Unplaced[group]; !told {
			fmt.Fprintf(&text, "  Blocked  %s\n           %s\n", group, r.Waits[group])
		}
	}
	for _, line := range r.Answers {
		fmt.Fprintf(&text, "  Serves   %s\n", line)
	}
	if r.Warning != "" {
		fmt.Fprintf(&text, "  Warning: %s\n", r.Warning)
	}
	text.WriteString("\n")
	_, err := io.WriteString(out, text.String())
	return err
}

// await shows how it is carried out. late says what is missing in the end.
func (r *request) await(ctx context.Context, api client.Reader, out io.Writer, timeout time.Duration) (late, err error) {
	a := await.Waiter{Timeout: timeout, Out: out, Poll: func(ctx context.Context) ([]await.Status, error) { return r.progress(ctx, api) }}
	missing, err := a.Wait(ctx)
	if err != nil {
		return nil, err
	}
	if r.Done = len(missing) == 0; r.Done {
		return nil, nil
	}
	if why := r.unready(ctx, api); why != "" {
		missing = append(missing, r.Object+": "+why)
	}
	r.Message = strings.Join(missing, "; ")
	return a.Failure(ctx, r.failed, missing), nil
}

// unready is what the Ready condition of the edited object says, if it is not True.
func (r *request) unready(ctx context.Context, api client.Reader) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), await.CleanupTimeout)
	defer cancel()
	now := r.after.DeepCopyObject().(client.Object)
	if api.Get(ctx, client.ObjectKeyFromObject(now), now) != nil {
		return "" // what is missing was told
	}
	switch o := now.(type) {
	case *v1alpha1.Cluster:
		return await.NotReady(o.Status.Conditions)
	case *v1alpha1.Node:
		return await.NotReady(o.Status.Conditions)
	case *v1alpha1.ResourceGroup:
		return await.NotReady(o.Status.Conditions)
	case *v1alpha1.Resource:
		return await.NotReady(o.Status.Conditions)
	}
	return ""
}
