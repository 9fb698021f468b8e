package web

import (
	"cmp"
	"net/url"
	"slices"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/overview"
)

// stepText returns a finding's advice with its commands in backquotes.
func stepText(s overview.Step) string { return problem.Step(s).Markdown() }

// stepButtons returns a button for each command of the advice that has a page in the console.
func stepButtons(s overview.Step) Toolbar {
	group := GroupPath(s.Namespace, s.Group)
	resource := ResourcePath(s.Namespace, s.Resource)
	buttons := map[string]Button{
		"{logs}":             {Label: "Logs", Href: "/logs" + resource},
		"{online}":           {Label: "Bring online", Href: "/actions/online" + group},
		"{onlineResource}":   {Label: "Bring online", Href: "/actions/online" + resource},
		"{move}":             {Label: "Move", Href: "/actions/move" + group},
		"{events}":           {Label: "Events", Href: "/events?q=" + url.QueryEscape(s.Namespace+"/"+s.Group)},
		"{describeResource}": {Label: "Details", Href: resource},
		"{promote}":          {Label: "Instances", Href: resource},
		"{reinitialize}":     {Label: "Instances", Href: resource},
		"{choices}":          {Label: "Instances", Href: resource},
		"{resume}":           {Label: "Members", Href: resource},
		"{validate}":         {Label: "Validation", Href: "/validation"},
	}
	var bar Toolbar
	for _, command := range problem.Step(s).Commands() {
		bar = append(bar, cmp.Or(buttons[command], Button{Label: "Details", Href: group}))
	}
	return slices.Compact(bar)
}
