// Package unrendered recognises the markup of Jinja, ERB and Go templates in a file that should have been rendered.
package unrendered

import (
	"regexp"
	"strings"
)

// Message explains a match in the input of an import. It does not quote the line, which may contain a password.
const Message = "this is an unrendered template ({{ }}, {% %} or <% %>): import the rendered file from a host, or fill in the values"

var (
	markup = regexp.MustCompile(`\{\{-?\s*[\w.$('"].*\}\}|\{%[-+]?\s*[a-z]+\b.*%\}|^\s*\{[%#]|<%[-=#\s].*%>|^\s*<%`)
	// formatArgument matches a Go template inside quotes, as in "docker inspect -f {{.State.Running}}".
	formatArgument = regexp.MustCompile(`["'][^{]*[\s=].*\{\{([^}]*[\s(])?\.`)
)

// Index returns the offset of the first template markup in a line, or -1. A Go template in a quoted command line is not markup,
// because the command interprets it.
func Index(line string) int {
	if !strings.ContainsAny(line, "{%") {
		return -1
	}
	match := markup.FindStringIndex(line)
	if match == nil || formatArgument.MatchString(line) {
		return -1
	}
	return match[0]
}
