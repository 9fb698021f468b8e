package manifest

import (
	"cmp"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// Source is a text with manifests in YAML or JSON.
type Source struct {
	// Name is that of the file, for messages.
	Name    string
	Content []byte
	// Discovered says that the file was found in a directory, and may have another purpose. If nothing in it is meant for this API,
	// it is skipped even though it is no valid manifest.
	Discovered bool
}

// Problem is one thing that is wrong with a manifest.
type Problem struct {
	File string
	// Line is 0 when it is not known.
	Line int
	// Object names kind, namespace and name; empty when the text is not even an object.
	Object  string
	Field   string
	Message string
}

func (p Problem) String() string {
	at := p.File
	if p.Line > 0 {
		at += ":" + strconv.Itoa(p.Line)
	}
	return strings.Join(slices.DeleteFunc([]string{at, p.Object, p.Field, p.Message}, func(s string) bool { return s == "" }), ": ")
}

// Options say how manifests are read.
type Options struct {
	// Namespace of objects that name none; empty means default.
	Namespace string
	// Old returns the object that one of these names would take the place of, as it was read or as it is in the cluster; nil when there
	// is none. What must not be changed is compared with it.
	Old func(kind, namespace, name string) map[string]any
}

// Read reads all sources, and returns the objects of this API with everything that is wrong. Objects of other APIs are left out.
// If the sources exceed a limit, that is the only problem, and the set is empty.
func Read(sources []Source, opts Options) (*Set, []Problem) {
	opts.Namespace = cmp.Or(opts.Namespace, "default")
	set := &Set{entries: map[name]*entry{}}
	all, err := kinds()
	if err != nil {
		return set, []Problem{{Message: err.Error()}}
	}
	files, refusal := decodeAll(sources)
	if refusal != nil {
		return set, []Problem{*refusal}
	}
	r := &reader{Set: set, kinds: all, opts: opts}
	for _, f := range files {
		r.readFile(f)
	}
	inParallel(r.pending, (*entry).admit)
	for _, e := range r.pending {
		if len(e.problems) > 0 {
			e.reportPasteProblem()
		} else if cause := e.hiddenSpace(); cause != nil {
			set.warnings = append(set.warnings, *cause)
		}
		e.file.problems = append(e.file.problems, e.problems...)
		set.warnings = append(set.warnings, e.warnings...)
	}
	var problems []Problem
	seen := map[Problem]bool{}
	for _, f := range files {
		slices.SortStableFunc(f.problems, func(a, b Problem) int { return cmp.Compare(a.Line, b.Line) })
		for _, p := range f.problems {
			if !seen[p] {
				seen[p] = true
				problems = append(problems, p)
			}
		}
	}
	return set, problems
}

// decodeAll checks all sources against the limits, and only then decodes their documents.
func decodeAll(sources []Source) (files []*file, refusal *Problem) {
	var (
		documents []*document
		used      budget
		total     int64
	)
	for _, source := range sources {
		total += int64(len(source.Content))
		if err := CheckSize(int64(len(source.Content)), total); err != nil {
			return nil, &Problem{File: source.Name, Message: err.Error()}
		}
		f := &file{Source: source}
		files = append(files, f)
		if err := f.normalize(); err != nil {
			f.documents = []*document{{file: f, failure: &Problem{File: f.Name, Message: err.Error()}}}
			continue
		}
		if f.Discovered && len(f.Content) > maxObjectSize && !mentionsAPI.Match(f.Content) {
			continue
		}
		if f.isJSON() && hasOversizedItem(f.Content) { // splitting JSON already parses it
			return nil, &Problem{File: f.Name, Message: oversized}
		}
		for d := range f.split() {
			if refusal := used.charge(d); refusal != nil {
				return nil, refusal
			}
			f.documents = append(f.documents, d)
		}
		documents = append(documents, f.documents...)
	}
	inParallel(documents, (*document).decode)
	return files, nil
}

// inParallel calls do for each item, on all processors.
func inParallel[T any](items []T, do func(T)) {
	var (
		workers sync.WaitGroup
		taken   atomic.Int64
	)
	for range min(runtime.GOMAXPROCS(0), len(items)) {
		workers.Go(func() {
			for i := taken.Add(1); i <= int64(len(items)); i = taken.Add(1) {
				do(items[i-1])
			}
		})
	}
	workers.Wait()
}

// reader finds the objects in decoded documents.
type reader struct {
	*Set
	kinds map[string]*kind
	opts  Options
	// pending are the objects that await validation, in the order of the sources.
	pending []*entry
	// ours counts the objects that are meant for this API, whether valid or not.
	ours int
}

// mentionsAPI recognises a manifest of this API in a text that cannot be parsed.
var mentionsAPI = regexp.MustCompile(`quorate\.io\\?/v\d`)

func (r *reader) readFile(f *file) {
	ours, others := r.ours, r.counts.Skipped
	var broken bool
	for _, d := range f.documents {
		before := len(f.problems)
		r.readDocument(d)
		if len(f.problems) > before {
			d.reportPasteProblem()
		}
		broken = broken || f.pasted || d.failure != nil || d.lost != nil
	}
	if f.Discovered && r.ours == ours && (!broken || !mentionsAPI.Match(withoutNUL(f.Content))) {
		f.problems = nil
		if r.counts.Skipped == others {
			r.counts.SkippedFiles++
		}
		return
	}
	r.warnings = append(r.warnings, f.warnings...)
	r.unparsed = r.unparsed || broken
}

// withoutNUL makes the ASCII characters of UTF-16 and UTF-32 searchable.
func withoutNUL(text []byte) []byte {
	return slices.DeleteFunc(slices.Clone(text), func(c byte) bool { return c == 0 })
}

func (r *reader) readDocument(d *document) {
	for _, p := range []*Problem{d.failure, d.lost} {
		if p != nil {
			d.file.problems = append(d.file.problems, *p)
		}
	}
	switch object := d.content.(type) {
	case nil:
	case map[string]any:
		r.readObject(located{document: d, object: object})
	default:
		if hasOurItems(object) {
			r.ours++
		}
		d.file.problems = append(d.file.problems, d.problem(d.line, "not a Kubernetes object: it has no apiVersion and kind"))
	}
}
