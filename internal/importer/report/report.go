// Package report lists what an import did not carry over unchanged, and prints that list.
package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/internal/printable"
)

// Severity says how much an entry of the report matters.
type Severity string

// Severities, most important first.
const (
	// Todo has to be done before the manifests are applied, or before the cluster works.
	Todo Severity = "Todo"
	// NotImported has no equivalent: it is not in the manifests.
	NotImported Severity = "NotImported"
	// Changed is in the manifests, and behaves differently from the original.
	Changed Severity = "Changed"
	// Note is worth knowing; nothing is to be done.
	Note Severity = "Note"
)

var severities = []Severity{Todo, NotImported, Changed, Note}

// Entry is one thing that was not simply taken over.
type Entry struct {
	Severity Severity `json:"severity"`
	// Element is the XML element, setting or keyword, ID identifies it, and Line is its position. Line is 0 for an entry about the
	// whole configuration.
	Element string `json:"element,omitempty"`
	ID      string `json:"id,omitempty"`
	Line    int    `json:"line,omitempty"`
	// File is set if the configuration consists of several files.
	File string `json:"file,omitempty"`
	// What it is, and what to do about it.
	What string `json:"what"`
	Do   string `json:"do,omitempty"`
}

// Report is what an import has to tell.
type Report struct {
	Entries []Entry `json:"entries"`
}

// Builder collects entries. The zero value is ready to use.
type Builder struct {
	entries []Entry
	seen    map[Entry]bool
}

// Add records an entry, unless an equal one is already recorded.
func (b *Builder) Add(entry Entry) {
	if b.seen[entry] {
		return
	}
	if b.seen == nil {
		b.seen = map[Entry]bool{}
	}
	b.seen[entry] = true
	b.entries = append(b.entries, entry)
}

// Report returns the entries ordered by severity, then by file and line.
func (b *Builder) Report() Report {
	entries := slices.Clone(b.entries)
	slices.SortStableFunc(entries, func(a, b Entry) int {
		return cmp.Or(cmp.Compare(slices.Index(severities, a.Severity), slices.Index(severities, b.Severity)),
			cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return Report{Entries: entries}
}

// Count returns how many entries of a severity there are.
func (r *Report) Count(severity Severity) int {
	count := 0
	for _, e := range r.Entries {
		if e.Severity == severity {
			count++
		}
	}
	return count
}

// Write prints the report for people. Text from the configuration cannot add rows or columns.
func (r *Report) Write(out io.Writer) error {
	if len(r.Entries) == 0 {
		_, err := fmt.Fprintln(out, "Everything has an equivalent.")
		return err
	}
	var text strings.Builder
	text.WriteString("SEVERITY\tLINE\tELEMENT\tWHAT\n")
	for _, e := range r.Entries {
		line, name := "-", e.Element
		if e.Line > 0 {
			line = fmt.Sprint(e.Line)
		}
		if e.File != "" {
			line = e.File + ":" + line
		}
		if e.ID != "" {
			name += " " + e.ID
		}
		if name == "" {
			name = "-"
		}
		text.WriteString(strings.Join([]string{string(e.Severity), printable.Line(line), printable.Line(name), printable.Line(e.What)}, "\t") + "\n")
		if e.Do != "" {
			text.WriteString("\t\t\t-> " + printable.Line(e.Do) + "\n")
		}
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if _, err := io.WriteString(table, text.String()); err != nil {
		return err
	}
	return table.Flush()
}

// WriteJSON prints the report for programs: {"entries": [...]}.
func (r *Report) WriteJSON(out io.Writer) error {
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(map[string]any{"entries": append([]Entry{}, r.Entries...)})
}
