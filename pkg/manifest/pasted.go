package manifest

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// This file names the causes of errors in text that was pasted from a web page or typed in an unsuitable editor. It makes no valid
// document invalid, because the same characters are valid inside values.

// falseSpaces look like a space, or like nothing, but are ordinary characters in YAML.
const falseSpaces = `[\x{a0}\x{2000}-\x{200b}\x{202f}\x{3000}]`

var (
	markdownFence = regexp.MustCompile("^ {0,3}(```|~~~)")
	leadingTab    = regexp.MustCompile(`^[ -]*\t`)
	// falseSeparator matches a false space in the indentation, next to punctuation, or at the end of a line.
	falseSeparator  = regexp.MustCompile(`(?:^[ \t-]*|[:,\[{] *)` + falseSpaces + `|` + falseSpaces + `\s*(?:$|[,\]}#])`)
	falseSpace      = regexp.MustCompile(falseSpaces)
	quotedOrComment = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'[^']*'|(?:^|\s)#.*`)
	blockHeader     = regexp.MustCompile(`[:-] +[|>][-+\d]*\s*$`)
)

// explainFailure replaces a parser's message with its cause, if that is known.
func (d *document) explainFailure() {
	if d.failsAtTab() {
		d.failure.Message = fmt.Sprintf("invalid YAML: line %d is indented with a tab: use spaces", d.failure.Line)
	} else if cause := d.pasteProblem(); cause != nil {
		d.failure = cause
	}
}

func (d *document) failsAtTab() bool {
	if !strings.Contains(d.failure.Message, "cannot start any token") && !strings.Contains(d.failure.Message, "tab character") {
		return false
	}
	line := d.line
	for row := range bytes.Lines(d.text) {
		if line == d.failure.Line {
			return leadingTab.Match(row)
		}
		line++
	}
	return false
}

// reportPasteProblem adds the likely cause to the errors of a document that was parsed.
func (d *document) reportPasteProblem() {
	if d.explained || d.failure != nil {
		return
	}
	d.explained = true
	if cause := d.pasteProblem(); cause != nil {
		d.file.problems = append(d.file.problems, *cause)
		d.file.pasted = true
	}
}

// hiddenSpace finds a non-breaking space at either end of a value in a valid document, where it becomes part of a name or path.
func (d *document) hiddenSpace() *Problem {
	if d.searched {
		return nil
	}
	d.searched = true
	if !bytes.ContainsRune(d.text, '\u00a0') {
		return nil
	}
	return d.pasteProblem()
}

// maxPastedLine is the length of the longest line that pasteProblem searches.
const maxPastedLine = 64 << 10

// mayBePasted reports whether a text has the characters of a fence, or any outside ASCII.
func mayBePasted(text []byte) bool {
	return bytes.Contains(text, []byte("```")) || bytes.Contains(text, []byte("~~~")) || utf8.RuneCount(text) < len(text)
}

// pasteProblem finds the first Markdown fence or false space outside quotes, comments and block scalars.
func (d *document) pasteProblem() *Problem {
	// The patterns below are slow, so a large document must not reach them without need.
	if !mayBePasted(d.text) {
		return nil
	}

	line := d.line - 1
	blockIndent := -1
	for row := range bytes.Lines(d.text) {
		line++
		content := bytes.TrimLeft(row, " ")
		indent := len(row) - len(content)
		if len(row) > maxPastedLine || blockIndent >= 0 && (indent > blockIndent || string(content) == "\n") {
			continue
		}
		if markdownFence.Match(row) {
			return new(d.problem(line, fmt.Sprintf("invalid YAML: line %d is a Markdown code fence: keep only the text between the fences", line)))
		}
		syntax := quotedOrComment.ReplaceAll(row, nil)
		if match := falseSeparator.Find(syntax); match != nil {
			r, _ := utf8.DecodeRune(falseSpace.Find(match))
			return new(d.problem(line, fmt.Sprintf("line %d has a non-breaking space or a similar character (%U): replace each with an ordinary space", line, r)))
		}
		blockIndent = -1
		if blockHeader.Match(syntax) {
			blockIndent = indent
		}
	}
	return nil
}
