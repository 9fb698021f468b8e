// Package wizards implements the console's pages below /create, on the definitions of package blueprint.
//
// A wizard has a form and a review. It keeps no state on the server: each POST carries all values.
package wizards

import (
	"crypto/sha256"
	"embed"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/blueprint"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/actions"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
)

const (
	indexPath = "/create"

	// baseField holds the fingerprint of the edited object as the user first saw it.
	baseField = "base"
)

//go:embed templates
var templateFiles embed.FS

var (
	templates      = actions.Templates(templateFiles)
	indexTemplate  = web.Bind[*index](templates, "wizards")
	formTemplate   = web.Bind[*formPage](templates, "wizard")
	reviewTemplate = web.Bind[*reviewPage](templates, "review")
)

type handlers struct{ actions *actions.Actions }

// Register adds the pages to the server.
func Register(server *web.Server, a *actions.Actions) {
	h := handlers{a}
	server.Get(indexPath, indexPage)
	server.Get(indexPath+"/{kind}", step((*session).form))
	server.Get(indexPath+"/{kind}/{step}", step(func(s *session) *web.Page { return web.Redirect(s.Path()) }))
	server.Post(indexPath+"/{kind}", step((*session).form))
	server.Post(indexPath+"/{kind}/review", step(whenValid(h.review)))
	server.Post(indexPath+"/{kind}/download", step(whenValid(download)))
	a.Change(indexPath+"/{kind}/apply", step(whenValid(h.apply)))
}

// session is one request to a wizard.
type session struct {
	*blueprint.Form
	*blueprint.Result
	request *web.Request
	// input holds what the user typed, by field name.
	input url.Values
	// Base is the value of baseField.
	Base string
	// Submitted is true if the user has asked to go on, so that empty fields count as errors.
	Submitted bool
	// Conflict is true if somebody else changed the edited object after the form was opened.
	Conflict bool
}

// Path returns the path of the form.
func (s *session) Path() string { return indexPath + "/" + s.Kind }

// Posted reports whether the page answers a POST.
func (s *session) Posted() bool { return s.request.Method == http.MethodPost }

// CSRF returns the value for the template "csrf".
func (s *session) CSRF() string { return s.request.CSRF }

// Heading returns the title of the wizard's pages.
func (s *session) Heading() string {
	title := s.Title
	if rest := title[1:]; rest == strings.ToLower(rest) { // names such as PostgreSQL keep their capitals
		title = strings.ToLower(title)
	}
	if len(s.Editable()) > 0 {
		return "Change the " + title
	}
	return "New " + title
}

// step turns a page of a wizard into a handler.
func step(page func(*session) *web.Page) web.Handler {
	return func(r *web.Request) (*web.Page, error) {
		wizard := blueprint.Find(r.PathValue("kind"))
		if wizard == nil {
			return nil, web.NotFound("There is no wizard %.40q.", r.PathValue("kind"))
		}
		if !wizard.Standalone && r.State.Objects.Cluster == nil {
			return nil, web.Refuse(http.StatusConflict, "There is no Cluster yet. Create one first, under Create.")
		}
		s := &session{request: r, input: r.PostForm, Base: r.PostForm.Get(baseField)}
		if !s.Posted() {
			s.input = r.URL.Query()
			if !s.input.Has(blueprint.NamespaceField) {
				s.input.Set(blueprint.NamespaceField, r.State.Namespace)
			}
		}
		s.Form = wizard.Fill(r.State.Objects, valuesOf(wizard, s.input))
		s.Result = s.Build()
		if !s.Posted() {
			s.Base = s.fingerprint()
		}
		result := page(s)
		result.Static = true
		return result, nil
	}
}

func valuesOf(wizard *blueprint.Wizard, input url.Values) blueprint.Values {
	values := blueprint.Values{}
	for field := range wizard.Fields() {
		text := strings.ReplaceAll(input.Get(field.Name), "\r\n", "\n")
		values[field.Name] = []string{text}
		if field.Type == blueprint.Lines {
			values[field.Name] = strings.Split(text, "\n")
		}
	}
	return values
}

// fingerprint identifies the specs that the wizard could edit. A resourceVersion would also change with the status.
func (s *session) fingerprint() string {
	var specs []byte
	for _, object := range s.Editable() {
		specs = fmt.Appendf(specs, "%s%s", object.GetUID(), operation.SpecJSON(object))
	}
	if specs == nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(specs))
}

// whenValid returns to the form, with all that was typed, if there are errors or the edited object has changed.
func whenValid(page func(*session) *web.Page) func(*session) *web.Page {
	return func(s *session) *web.Page {
		now := s.fingerprint()
		s.Submitted, s.Conflict, s.Base = true, s.Base != now, now
		if len(s.Errors) == 0 && !s.Conflict {
			return page(s)
		}
		form := s.form()
		if form.Status = http.StatusUnprocessableEntity; s.Conflict {
			form.Status = http.StatusConflict
		}
		return form
	}
}

// reviewPage shows the result of a valid form.
type reviewPage struct {
	*session
	Preview *actions.Preview
	// Hidden carries the values to the next request.
	Hidden map[string]string
	// Advice are the warnings that the Preview does not have.
	Advice []string
	// Denied is why the user cannot apply the manifests.
	Denied string
}

func (h handlers) review(s *session) *web.Page {
	preview := h.actions.Preview(s.request, s.Plan(s.Result))
	page := s.review(preview)
	preview.Denied = "" // a note at the button is enough while nothing has been refused
	return page
}

func (h handlers) apply(s *session) *web.Page {
	started, preview := h.actions.Submit(s.request, s.Heading()+": "+s.Name, s.Plan(s.Result))
	if started != nil {
		return started
	}
	page := s.review(preview)
	page.Status = preview.Status()
	return page
}

func download(s *session) *web.Page { return web.Download(s.Name+"-"+s.Kind+".yaml", s.YAML) }

func (s *session) review(preview *actions.Preview) *web.Page {
	p := &reviewPage{session: s, Preview: preview, Hidden: map[string]string{baseField: s.Base}}
	preview.Created = nil // the manifests show them
	p.Denied = preview.Denied
	if s.Standalone && s.request.State.Simulated {
		p.Denied = "A simulation has only one Cluster."
	}
	for field := range s.Fields() {
		if value := s.input.Get(field.Name); value != "" {
			p.Hidden[field.Name] = value
		}
	}
	shown := strings.Join(preview.Warnings.Shown, "\n")
	for _, warning := range s.Warnings {
		if !strings.Contains(shown, warning.Message) {
			p.Advice = append(p.Advice, warning.Message)
		}
	}
	return reviewTemplate.Page(s.Heading(), indexPath, p)
}

// index is the page that offers the wizards.
type index struct {
	HasCluster       bool
	Setup, Workloads []tile
}

type tile struct {
	*blueprint.Wizard
	Icon    string
	Enabled bool
}

var icons = map[string]string{
	"cluster": "overview", "node": "nodes", "quorum": "quorum", "virtual-server": "networks", "application": "activity",
	"service": "events", "container": "groups", "file-share": "shares", "load-balancer": "balancers",
	"fencing": "lock", "postgresql": "disks", "replicated-disk": "disks", "ocf": "activity",
}

func indexPage(r *web.Request) (*web.Page, error) {
	page := &index{HasCluster: r.State.Objects.Cluster != nil}
	for _, w := range blueprint.All() {
		t := tile{Wizard: w, Icon: icons[w.Kind], Enabled: page.HasCluster || w.Standalone}
		if w.Field(blueprint.NamespaceField) == nil {
			page.Setup = append(page.Setup, t)
		} else {
			page.Workloads = append(page.Workloads, t)
		}
	}
	return indexTemplate.Page("Create", indexPath, page), nil
}
