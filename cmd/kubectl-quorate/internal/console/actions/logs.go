package actions

import (
	"net/http"
	"slices"
	"strconv"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/output"
	"github.com/quorate/quorate/pkg/snapshot"
)

const logsPrefix = "/logs"

// lineChoices are the numbers of lines that the page offers.
var lineChoices = []int{output.DefaultLines, 1000, v1alpha1.MaxLogLines}

type logsData struct {
	Title, Object, Back, About string
	// Node is the chosen one of Nodes, or empty for the current nodes.
	Node        string
	Nodes       []string
	Lines       int
	LineChoices []int
	Sections    []output.Section
	// Others are the nodes that have also run the group.
	Others []string
	// Notice says why there are no sections.
	Notice string
}

var logsPage = web.Bind[*logsData](templates, "logs")

// logsButton is also enabled in a read-only console: a LogRequest changes nothing in the cluster. The page reports a missing permission.
func logsButton(object client.Object) web.Button {
	return web.Button{Label: "Logs", Href: logsPrefix + objectPath(object)}
}

// logs shows the output of a group or resource. The page is static, so the agents are asked once for each load.
func (a *Actions) logs(r *web.Request) (*web.Page, error) {
	object, err := a.subject(r)
	if err != nil {
		return nil, err
	}
	var group *v1alpha1.ResourceGroup
	var resources []*v1alpha1.Resource
	switch o := object.(type) {
	case *v1alpha1.ResourceGroup:
		group, resources = o, r.State.ResourcesOf(snapshot.Key(o))
	case *v1alpha1.Resource:
		group, resources = r.State.Objects.Group(snapshot.GroupKeyOf(snapshot.InEffect(o))), []*v1alpha1.Resource{o}
	default:
		return nil, web.NotFound("Only groups and resources have output.")
	}
	data := &logsData{
		Title: "Logs", Object: operation.Describe(object), Back: pagePath(object), About: "The last output of its processes, as the agents return it now.",
		Nodes: load.NodeNames(r.State.Objects), LineChoices: lineChoices,
	}
	if err := data.choose(r); err != nil {
		return nil, err
	}
	sections := output.Sections(resources, data.Node)
	switch {
	case a.simulation != nil:
		data.Notice = "This is a simulation. No processes run, so there is no output."
	case !a.connected(r):
		data.Notice = "The console has no connection to the API server, so it cannot fetch the output."
	case len(sections) == 0:
		data.Notice = "It has not run on any node yet, so it has no output."
	default:
		output.Fetch(r.Context(), a.api, sections, data.Lines)
		if data.Sections = output.WithOutput(sections); len(data.Sections) == 0 {
			data.Notice = "It has no processes of its own, so it has no output."
		} else if group != nil {
			data.Others = output.OtherNodes(group, sections)
		}
	}
	page := logsPage.Page("Logs of "+object.GetName(), "/groups", data)
	page.Static = true
	return page, nil
}

// choose reads the node and the number of lines from the URL.
func (d *logsData) choose(r *web.Request) error {
	query := r.URL.Query()
	d.Node, d.Lines = query.Get("node"), output.DefaultLines
	if d.Node != "" && !slices.Contains(d.Nodes, d.Node) {
		return web.NotFound("Cluster %s has no node %q.", r.State.Objects.Name, d.Node)
	}
	if !query.Has("lines") {
		return nil
	}
	lines, err := strconv.Atoi(query.Get("lines"))
	if err != nil || lines < 1 || lines > v1alpha1.MaxLogLines {
		return web.Refuse(http.StatusBadRequest, "The number of lines must be between 1 and %d.", v1alpha1.MaxLogLines)
	}
	d.Lines = lines
	return nil
}
