package problem

import (
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/plural"
)

// ControlPlaneLog has the output of a standalone cluster's API server and manager, on the host that runs them.
const ControlPlaneLog = "/run/quorate/logs/quorate-system.control-plane-server.log"

// Step is advice about specific objects.
type Step struct {
	// Template is the catalogue's text. It has commands in square brackets or backquotes, and placeholders in braces:
	// a key of commands, or the name of another field in lower case. The fields are inserted unchanged.
	Template string

	Cluster, Node, Namespace, Group, Resource, Detail string
}

// commands are those for which the console has a page.
var commands = map[string]string{
	"{logs}":             "[kubectl quorate logs res/{resource} -n {namespace}]",
	"{online}":           "[kubectl quorate online {group} -n {namespace}]",
	"{onlineResource}":   "[kubectl quorate online res/{resource} -n {namespace}]",
	"{move}":             "[kubectl quorate move {group} best -n {namespace}]",
	"{events}":           "[kubectl quorate events rg/{group} -n {namespace} --follow]",
	"{explain}":          "[kubectl quorate explain rg/{group} -n {namespace}]",
	"{tree}":             "[kubectl quorate tree {group} -n {namespace}]",
	"{describe}":         "[kubectl describe rg {group} -n {namespace}]",
	"{describeResource}": "[kubectl describe res {resource} -n {namespace}]",
	"{promote}":          "`kubectl quorate promote {resource} --node {node} -n {namespace}`",
	"{reinitialize}":     "`kubectl quorate reinitialize {resource} --node {node} -n {namespace}`",
	"{choices}":          "{detail}",
	"{resume}":           "[kubectl quorate nlb resume {resource} {detail} -n {namespace}]",
	"{validate}":         "[kubectl quorate validate {cluster}]",
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// Text returns the advice for a terminal or a notification.
func (s Step) Text() string { return s.render("") }

// Markdown returns the advice with every command in backquotes.
func (s Step) Markdown() string { return s.render("`") }

// Commands returns the placeholders of the commands in the advice, such as "{logs}".
func (s Step) Commands() []string {
	var names []string
	for _, name := range placeholder.FindAllString(s.Template, -1) {
		if commands[name] != "" {
			names = append(names, name)
		}
	}
	return names
}

func (s Step) render(quote string) string {
	text := s.Template
	for _, name := range s.Commands() {
		text = strings.Replace(text, name, commands[name], 1)
	}
	hosts := strings.Split(s.Detail, ",") // see NodeList
	values := strings.NewReplacer(
		"[", quote, "]", quote, "{cluster}", s.Cluster, "{node}", s.Node, "{namespace}", s.Namespace,
		"{group}", s.Group, "{resource}", s.Resource, "{detail}", s.Detail,
		"{hosts}", plural.List(hosts), "{hostsStay}", plural.Clause(hosts, "stays", "stay"),
	)
	return values.Replace(manual.Commands(text))
}

// ForAPIError returns the advice for a reason of v1alpha1.AgentViewMember.APIErrorReason.
func ForAPIError(reason string, standalone bool) string {
	return Step{Template: API.Find(reason).AdviceFor(standalone)}.Text()
}
