package manual

import (
	"regexp"
	"strings"
	"sync/atomic"
)

var standalone atomic.Bool

// kubectlCommand matches the start of a kubectl command line. A standalone host has kubectl only as `quorate kubectl`.
var kubectlCommand = regexp.MustCompile(
	`(?:\bquorate )?\b(kubectl (?:-n|annotate|apply|create|delete|describe|edit|get|kustomize|label|patch) )`)

// SetStandalone says whether this process belongs to a standalone cluster.
func SetStandalone(is bool) { standalone.Store(is) }

// Commands returns the text with its commands as they are typed in this form of installation. Pass only the program's
// own text, before names, arguments or output are inserted.
func Commands(text string) string {
	if !standalone.Load() {
		return text
	}
	text = strings.ReplaceAll(text, "kubectl quorate", "quorate")
	return kubectlCommand.ReplaceAllString(text, "quorate $1")
}
