package web

import (
	"embed"
	"html/template"
	"io/fs"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/pkg/overview"
)

//go:embed templates
var templateFiles embed.FS

var shared = parseShared()

// parseShared parses the layout and the components in templates/components.html, which every page may use.
func parseShared() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"nodePath": NodePath, "groupPath": GroupPath, "resourcePath": ResourcePath, "objectPath": ObjectPath,
		"tone": Tone, "join": strings.Join, "count": overview.Count, "duration": Duration, "code": codeSpans,
		"stepText": stepText, "stepButtons": stepButtons,
		"quantity": func(q resource.Quantity) string { return q.String() },
		"at":       func(t time.Time) *metav1.Time { return &metav1.Time{Time: t} },
		"age":      func(at *metav1.Time) string { return overview.Age(time.Now(), at) },
	}).ParseFS(templateFiles, "templates/*.html"))
}

// Templates parses templates/*.html of a package, together with the shared components.
func Templates(files fs.FS) *template.Template {
	return template.Must(parseShared().ParseFS(files, "templates/*.html"))
}

// Template renders the content of a page from a value of type T.
type Template[T any] struct{ template *template.Template }

// Bind selects a template of a set. It panics if there is none of that name.
func Bind[T any](set *template.Template, name string) Template[T] {
	t := set.Lookup(name)
	if t == nil {
		panic("there is no template " + name)
	}
	return Template[T]{t}
}

// Page returns a page with that content. section is the path of its entry in the navigation.
func (t Template[T]) Page(title, section string, data T) *Page {
	return &Page{Title: title, Section: section, content: func() (string, error) {
		var out strings.Builder
		err := t.template.Execute(&out, data)
		return out.String(), err
	}}
}

// Button leads to an action. The template "toolbar" renders a Toolbar.
type Button struct {
	Label, Href string
	// Denied, if set, disables the button and says why.
	Denied string
	// Primary marks the most likely action, and Danger one that causes an outage or deletes something.
	Primary, Danger bool
}

// Toolbar is a row of buttons.
type Toolbar []Button

// Reasons returns the distinct reasons why buttons are disabled.
func (t Toolbar) Reasons() []string {
	var reasons []string
	for _, b := range t {
		if b.Denied != "" && !slices.Contains(reasons, b.Denied) {
			reasons = append(reasons, b.Denied)
		}
	}
	return reasons
}

// tones gives each state its icon and colour.
var tones = map[string][]string{
	"ok": {"Online", "Up", "Healthy", "Pass", "Completed", "Quorate", "Eligible", "Enforced", "Passed", "Proven", "Done", "Reachable", "Held", "Serving",
		"Primary", "Can fail over"},
	"bad": {"Failed", "Down", "Error", "Fail", "Refused", "Unhealthy", "No quorum", "Unreachable", "Blocked", "Partitioned", "Isolated", "Missing"},
	"warn": {"Warning", "PartialOnline", "Quarantined", "Advisory", "Forced", "Outdated", "Poor", "Not eligible", "Suspended", "Paused", "Drained",
		"Cannot fail over", "Degraded"},
	"busy":    {"Pending", "OnlinePending", "OfflinePending", "Joining", "Running", "Leaving", "Draining", "Syncing"},
	"unknown": {"Unknown", ""},
	"info":    {"Notice", "Owner", "Normal", "Replica"},
}

// Tone returns the style of a state: ok, bad, warn, busy, unknown, info or off.
func Tone(state string) string {
	for tone, states := range tones {
		if slices.Contains(states, state) {
			return tone
		}
	}
	return "off"
}

// Duration formats a duration with about three significant digits.
func Duration(d time.Duration) string {
	switch {
	case d >= time.Minute:
		return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.Round(time.Second).String())
	case d >= time.Second:
		d = d.Round(10 * time.Millisecond)
	case d >= time.Millisecond:
		d = d.Round(time.Millisecond)
	case d > 0:
		return "<1ms"
	}
	return d.String()
}

// span is a part of a message.
type span struct {
	Text string
	Code bool
}

// codeSpans splits a message at the backquotes around commands.
func codeSpans(message string) []span {
	parts := strings.Split(message, "`")
	if len(parts)%2 == 0 {
		return []span{{Text: message}}
	}
	spans := make([]span, len(parts))
	for i, part := range parts {
		spans[i] = span{Text: part, Code: i%2 == 1}
	}
	return spans
}
