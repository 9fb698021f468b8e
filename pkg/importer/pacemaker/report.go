package pacemaker

import (
	"fmt"
	"io"

	"github.com/quorate/quorate/internal/importer/report"
)

// The types of this file are released API, so they cannot be aliases of the types in package report, which does the work.

// Severity says how much an entry of the report matters.
type Severity string

// Severities, most important first.
const (
	// Todo has to be done before the manifests are applied, or before the cluster works.
	Todo = Severity(report.Todo)
	// NotImported has no equivalent: it is not in the manifests.
	NotImported = Severity(report.NotImported)
	// Changed is in the manifests, and behaves in another way than Pacemaker's.
	Changed = Severity(report.Changed)
	// Note is worth knowing; nothing is to be done.
	Note = Severity(report.Note)
)

// Entry is one thing that was not simply taken over.
type Entry struct {
	Severity Severity `json:"severity"`
	// Element is the name of the XML element, or of the setting of corosync.conf; ID its id; Line where it is. Line is 0 for what is
	// about the whole.
	Element string `json:"element,omitempty"`
	ID      string `json:"id,omitempty"`
	Line    int    `json:"line,omitempty"`
	// What it is, and what to do about it.
	What string `json:"what"`
	Do   string `json:"do,omitempty"`
}

func (e *Entry) shared() report.Entry {
	return report.Entry{Severity: report.Severity(e.Severity), Element: e.Element, ID: e.ID, Line: e.Line, What: e.What, Do: e.Do}
}

// Report is what an import has to tell.
type Report struct {
	Entries []Entry `json:"entries"`
}

func (r *Report) shared() *report.Report {
	var shared report.Report
	for i := range r.Entries {
		shared.Entries = append(shared.Entries, r.Entries[i].shared())
	}
	return &shared
}

// Count returns how many entries of a severity there are.
func (r *Report) Count(severity Severity) int { return r.shared().Count(report.Severity(severity)) }

// Write prints the report for people.
func (r *Report) Write(out io.Writer) error { return r.shared().Write(out) }

// WriteJSON prints the report for programs: {"entries": [...]}.
func (r *Report) WriteJSON(out io.Writer) error { return r.shared().WriteJSON(out) }

// reporter collects the entries of one import, without duplicates.
type reporter struct{ builder report.Builder }

func (r *reporter) add(severity Severity, e *element, do, what string, args ...any) {
	entry := Entry{Severity: severity, What: fmt.Sprintf(what, args...), Do: do}
	if e != nil {
		entry.Element, entry.ID, entry.Line = e.name, e.id(), e.line
	}
	r.addEntry(&entry)
}

func (r *reporter) addEntry(entry *Entry) { r.builder.Add(entry.shared()) }

// sorted returns the entries ordered by severity, then by line.
func (r *reporter) sorted() Report {
	var sorted Report
	for _, e := range r.builder.Report().Entries {
		sorted.Entries = append(sorted.Entries, Entry{Severity: Severity(e.Severity), Element: e.Element, ID: e.ID, Line: e.Line, What: e.What, Do: e.Do})
	}
	return sorted
}
