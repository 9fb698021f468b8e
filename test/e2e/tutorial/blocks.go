package tutorial

import (
	"strings"
)

// Step is a command that a reader types.
type Step struct {
	// Section is the heading that it is under.
	Section string
	// Line is the number of its first line in the page.
	Line    int
	Command string
}

// Steps returns the commands of a page's shell code blocks. It leaves out ```console blocks, which a test of the command line
// compares word for word. A command is one line, a here-document that ends with EOF, a loop that ends with done, a function, or
// lines that are joined with && or a backslash. Comments are left out.
func Steps(page string) []Step {
	var steps []Step
	section, fence, indent, until := "", "", "", ""
	for i, line := range strings.Split(page, "\n") {
		text := strings.TrimLeft(line, " ")
		switch {
		case strings.HasPrefix(text, "```") && fence == "":
			fence, indent = text, strings.TrimSuffix(line, text)
		case strings.HasPrefix(text, "```"):
			fence = ""
		case fence == "" && strings.HasPrefix(line, "#"):
			section = strings.TrimSpace(strings.TrimLeft(line, "#"))
		case until != "":
			line = strings.TrimPrefix(line, indent)
			steps[len(steps)-1].Command += "\n" + line
			if line == until {
				until = ""
			}
		case len(steps) > 0 && continues(steps[len(steps)-1].Command):
			steps[len(steps)-1].Command += "\n" + strings.TrimPrefix(line, indent)
		case (fence == "```" || fence == "```sh") && text != "" && !strings.HasPrefix(text, "#"):
			steps = append(steps, Step{Section: section, Line: i + 1, Command: strings.TrimPrefix(line, indent)})
			until = lastLine(text)
		}
	}
	return steps
}

func continues(command string) bool {
	return strings.HasSuffix(command, "&&") || strings.HasSuffix(command, `\`)
}

// lastLine returns the line that ends the command which starts with first; empty if it is a single line.
func lastLine(first string) string {
	switch {
	case strings.HasSuffix(first, "<<EOF"), strings.HasSuffix(first, "<<'EOF'"):
		return "EOF"
	case strings.HasSuffix(first, "; do"):
		return "done"
	case strings.HasSuffix(first, "() {"):
		return "}"
	}
	return ""
}
