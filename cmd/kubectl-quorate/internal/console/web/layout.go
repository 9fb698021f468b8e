package web

import (
	"bytes"
	"html/template"
	"net/http"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/feed"
	"github.com/quorate/quorate/pkg/overview"
)

// section is an entry of the navigation.
type section struct{ Path, Label, Icon string }

var sections = []section{
	{"/", "Overview", "overview"}, {"/groups", "Groups", "groups"}, {"/nodes", "Nodes", "nodes"}, {"/quorum", "Quorum", "quorum"},
	{"/networks", "Networks", "networks"}, {"/disks", "Disks", "disks"}, {"/shares", "File shares", "shares"},
	{"/balancers", "Load balancers", "balancers"}, {"/failovers", "Failovers", "failovers"}, {"/events", "Events", "events"},
	{"/validation", "Validation", "validation"}, {"/activity", "Activity", "activity"}, {"/create", "Create", "create"},
}

// frame is what the layout renders around a page's content.
type frame struct {
	*Page
	*Options
	State    *feed.State
	Sections []section
	// Health is empty while no Cluster exists.
	Health string
	Stale  []overview.Finding
	// Stream is the URL from which the script updates the page. Empty means the page's own.
	Stream string
	// Content is the output of another html/template, and thus escaped.
	Content template.HTML
}

// render executes "document" for a whole page, or "regions" for the parts that the script updates.
func (s *Server) render(name string, r *Request, page *Page) ([]byte, error) {
	f := frame{Page: page, Options: &s.options, State: r.State, Sections: sections, Stale: r.State.Stale()}
	if r.State.Objects.Cluster != nil {
		f.Health = string(r.State.Overview().Verdict())
		if r.State.Disconnected != "" {
			f.Health = string(overview.Unknown)
		}
	}
	if page.Static || r.Method != http.MethodGet {
		f.Stream = "/banner"
	}
	if page.content != nil {
		content, err := page.content()
		if err != nil {
			return nil, err
		}
		f.Content = template.HTML(content)
	}
	var out bytes.Buffer
	err := shared.ExecuteTemplate(&out, name, f)
	return out.Bytes(), err
}
