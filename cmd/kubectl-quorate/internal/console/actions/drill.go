package actions

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/signal"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/feed"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/drill"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	drillPrefix = "/actions/drill"
	// drillSimulated is why a simulation offers no drill.
	drillSimulated = "A drill needs a real cluster: it proves that hosts can run the group, and measures real outages."
)

// rehearsal is the page that starts a drill.
type rehearsal struct {
	heading
	// Preview has the warnings and the confirmation, and Plan the route. Plan is nil if the drill is refused.
	Preview *Preview
	Plan    *drill.Plan
	Target  string
}

// Outages returns the number of moves.
func (d *rehearsal) Outages() int { return len(d.Plan.Route) + 1 }

// Time adapts a time for the template "ago".
func (*rehearsal) Time(t time.Time) *metav1.Time { return &metav1.Time{Time: t} }

var rehearsalTemplate = web.Bind[*rehearsal](templates, "drill")

func drillButton(r *web.Request, g *v1alpha1.ResourceGroup) web.Button {
	b := web.Button{Label: "Drill", Href: drillPrefix + objectPath(g), Denied: r.Denied(feed.Access(operation.AccessTo("patch", g)))}
	if r.State.Simulated {
		b.Denied = cmp.Or(b.Denied, drillSimulated)
	}
	return b
}

// drill shows the route of a drill, and for a POST starts it.
func (a *Actions) drill(r *web.Request) (*web.Page, error) {
	object, err := a.subject(r)
	if err != nil {
		return nil, err
	}
	g, isGroup := object.(*v1alpha1.ResourceGroup)
	if !isGroup {
		return nil, web.NotFound("Only a group can be drilled.")
	}
	about := fmt.Sprintf("Moves the group to each standby, watches it there for %s, and moves it back. The drill stops and returns at the first failure.", drill.DefaultHold)
	b, c := drillButton(r, g), a.read(r)
	d := &rehearsal{heading: headingOf(b.Label, about, g), Target: b.Href, Preview: &Preview{Denied: b.Denied, Once: rand.Text(), CSRF: r.CSRF}}
	d.Preview.Posted = r.Method == http.MethodPost
	a.planDrill(r, c, g, d)
	if d.Preview.Posted && a.confirmed(r, d.Preview) {
		return a.begin(r, job{Title: d.Title(), Object: g, Stoppable: true, Run: func(ctx context.Context, out io.Writer) error {
			return a.runDrill(ctx, out, c.objects, d.Plan)
		}}), nil
	}
	page := rehearsalTemplate.Page(d.Title(), section(g), d)
	page.Static, page.Status = true, d.Preview.Status()
	return page, nil
}

func (a *Actions) planDrill(r *web.Request, c cluster, g *v1alpha1.ResourceGroup, d *rehearsal) {
	p := d.Preview
	p.Command = fmt.Sprintf(manual.Commands("kubectl quorate drill %s -n %s"), g.Name, g.Namespace)
	if running, _ := a.activities.snapshot(func(t *activity) bool { return t.Running() && t.Title == d.Title() && t.Subject == d.Object }); len(running) > 0 {
		p.Err = errors.New("a drill of this group is already running; see Activity")
		return
	}
	a.predicting.Lock()
	// The user may have left the page while it waited for its turn.
	if p.Err = r.Context().Err(); p.Err == nil {
		d.Plan, p.Err = drill.New(c.objects, g, r.State.Silence, a.env.Now())
	}
	a.predicting.Unlock()
	if p.Err != nil {
		return
	}
	p.warn(append([]string{c.incomplete}, d.Plan.Warnings...)...)
	route := []string{string(g.UID), d.Plan.Home}
	for _, standby := range d.Plan.Route {
		route = append(route, standby.Node)
	}
	p.Digest = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", [][]string{route, d.Plan.Dependents, d.Plan.Warnings})))
}

func (a *Actions) runDrill(ctx context.Context, out io.Writer, objects *snapshot.Objects, plan *drill.Plan) error {
	fresh, err := a.freshness(ctx, objects)
	if err != nil {
		return err
	}
	began := time.Now()
	result, err := plan.Run(ctx, a.api, drill.Options{
		Timeout: drill.DefaultTimeout, Hold: drill.DefaultHold, Fresh: fresh,
		OnProgress: func(line string) { _, _ = fmt.Fprintf(out, "%6.1fs  %s\n", time.Since(began).Seconds(), line) },
	})
	if err != nil {
		return fmt.Errorf("the drill did not start: %w", err)
	}
	_, _ = fmt.Fprintln(out)
	for _, hop := range result.Hops {
		_, _ = fmt.Fprintf(out, "%s → %s: outage %s, %s\n", hop.From, hop.To, hop.Outage(), cmp.Or(hop.Message, "passed"))
	}
	for _, note := range result.Notes {
		_, _ = fmt.Fprintln(out, "Note:", note)
	}
	_, _ = fmt.Fprintf(out, "%s: %s\n", result.Outcome, result.Message)
	if result.Outcome == drill.Interrupted {
		return stoppedError{result.Err()}
	}
	return result.Err()
}

// UntilHangup returns a context that also ends when the terminal is lost. The signal would otherwise kill the process while a
// drill has a group on a standby. Under nohup, the signal stays ignored.
func UntilHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}
