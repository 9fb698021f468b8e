// Package actions implements the console's pages that change a cluster, on the plans of package operation.
//
// A GET shows a Preview. Its form posts a digest of the effects and a token for one use. The POST plans again, and acts only
// if the digest is still the same. The change then runs as an activity, which outlives the request and has a live page.
package actions

import (
	"context"
	"embed"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/feed"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

const (
	// requestTimeout bounds the API requests that a page waits for.
	requestTimeout = 20 * time.Second
	// awaitTimeout is how long an activity waits for a change to take effect.
	awaitTimeout = 10 * time.Minute

	digestField = "effects"
	onceField   = "once"
)

//go:embed templates
var templateFiles embed.FS

var templates = web.Templates(templateFiles)

// Templates is web.Templates with the additional templates "plan" and "confirmation", which both take a *Preview.
func Templates(files fs.FS) *template.Template {
	return template.Must(web.Templates(files).ParseFS(templateFiles, "templates/plan.html"))
}

// Actions previews and runs changes.
type Actions struct {
	server *web.Server
	env    *cli.Env
	// Either api or simulation is set.
	api        client.Client
	simulation *feed.Simulation

	activities *activities
	// submitting makes the second submission of a form wait for the first one.
	submitting sync.Mutex
	// predicting limits the memory that predictions for a large cluster take.
	predicting sync.Mutex
}

// Register adds the pages to the server. The source is a *feed.Live or a *feed.Simulation. Activities end with the context.
func Register(ctx context.Context, server *web.Server, source feed.Source, env *cli.Env) *Actions {
	a := &Actions{server: server, env: env, activities: newActivities(ctx)}
	switch s := source.(type) {
	case *feed.Live:
		a.api = s.API
	case *feed.Simulation:
		a.simulation = s
	}
	server.Get("/actions/{verb}/{object...}", a.action)
	a.Change("/actions/{verb}/{object...}", a.action)
	server.Get(drillPrefix+"/{object...}", a.drill)
	a.Change(drillPrefix+"/{object...}", a.drill)
	a.registerEditor()
	server.Get(logsPrefix+"/{object...}", a.logs)
	server.Get("/what-if/nodes/{name}", a.whatIf)
	server.Get(activityPath, a.activities.listPage)
	server.Get(activityPath+"/{id}", a.activities.page)
	server.Change(activityPath+"/{id}/stop", a.activities.stop)
	return a
}

// Change is web.Server.Change for a form that includes the template "confirmation". If the form has already started an
// activity, the browser is sent there and the handler does not run.
func (a *Actions) Change(pattern string, handler web.Handler) {
	a.server.Change(pattern, func(r *web.Request) (*web.Page, error) {
		a.submitting.Lock()
		defer a.submitting.Unlock()
		if started := a.activities.startedBy(r.PostForm.Get(onceField)); started != nil {
			return web.Redirect(started.Path()), nil
		}
		return handler(r)
	})
}

// Submit runs a plan that the user has confirmed, and returns the redirection to its activity. If the plan is refused, or its
// effects are not the confirmed ones, Submit instead returns a Preview that says so.
func (a *Actions) Submit(r *web.Request, title string, plan *operation.Plan) (*web.Page, *Preview) {
	p := a.Preview(r, plan)
	if page := a.run(r, title, p); page != nil {
		return page, nil
	}
	return nil, p
}

// run starts the activity for a confirmed preview. It returns nil if it has not, with the reason in the preview.
func (a *Actions) run(r *web.Request, title string, p *Preview) *web.Page {
	if !a.confirmed(r, p) {
		return nil
	}
	task := job{Title: title, Object: slices.Concat(p.plan.Subjects(), p.plan.Created())[0]}
	if p.plan.Deletion() != nil {
		task.Object = nil
	}
	if task.Run, p.Err = a.apply(r, p); p.Err != nil {
		// The browser may have gone, and some objects may have been created.
		failure := p.Err
		task.Run = func(context.Context, io.Writer) error { return failure }
		a.activities.start(task, "")
		return nil
	}
	return a.begin(r, task)
}

// confirmed reports whether the posted form confirms the preview, and it can run now. If not, the preview has the reason.
func (a *Actions) confirmed(r *web.Request, p *Preview) bool {
	if !p.Ready() {
		return false
	}
	if p.Outdated = r.PostForm.Get(digestField) != p.Digest; p.Outdated {
		return false
	}
	p.Err = a.activities.admit()
	return p.Err == nil
}

// apply writes the change, and returns the function that follows it.
func (a *Actions) apply(r *web.Request, p *Preview) (func(context.Context, io.Writer) error, error) {
	plan, objects := p.plan, p.objects
	if a.simulation != nil {
		step, err := a.simulation.Do(plan.Events()...)
		return func(_ context.Context, out io.Writer) error { return writeStep(out, &step) }, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), requestTimeout)
	defer cancel()
	err := plan.Apply(ctx, a.api)
	return func(ctx context.Context, out io.Writer) error {
		_, _ = fmt.Fprintln(out, "The API server has accepted the request.")
		fresh, err := a.freshness(ctx, objects)
		if err != nil {
			return fmt.Errorf("the request is stored, but its outcome is unknown: %w", err)
		}
		plan.RequireFresh(fresh, objects)
		return plan.Await(ctx, a.api, out, awaitTimeout+plan.MachineTime(objects))
	}, err
}

// freshness returns a watch on the cluster's Leases for one activity. It is nil while there is no Cluster.
func (a *Actions) freshness(ctx context.Context, objects *snapshot.Objects) (*load.Freshness, error) {
	leases := &load.Source{Env: a.env}
	if objects.Cluster == nil {
		return nil, nil
	}
	err := leases.CheckFreshness(ctx, objects)
	return leases.Fresh, err
}

// writeStep writes what has happened in a simulation.
func writeStep(out io.Writer, step *whatif.Step) error {
	_, _ = fmt.Fprintln(out, "Applied to the simulation.")
	for _, action := range step.Actions {
		place := strings.Join(slices.Compact(strings.Fields(action.From+" "+action.To)), " → ")
		_, _ = fmt.Fprintln(out, strings.TrimSuffix(fmt.Sprintf("%s: %s (%s): %s", action.Group, action.Action, place, action.Message), ": "))
	}
	if !step.Quorate {
		_, _ = fmt.Fprintln(out, "The cluster has no quorum.")
	}
	return nil
}
