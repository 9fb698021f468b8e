package manifest

import (
	"bytes"
	"fmt"
	"regexp"

	"go.yaml.in/yaml/v3"
)

// Limits on the input. docs/limitations.md lists them.
const (
	// MaxFileSize limits one source, in bytes.
	MaxFileSize = 128 << 20
	// MaxTotalSize limits all sources of one Read together, in bytes.
	MaxTotalSize = 256 << 20

	// maxDocuments limits the documents of one Read, and the items of one List.
	maxDocuments = 500_000
	// maxObjectSize is above the 3 MiB that an API server accepts in one request.
	maxObjectSize = 4 << 20
	// maxValues limits one document, because the parser needs several hundred bytes for each value.
	maxValues = 4_000_000
	// maxExpansion limits the bytes that aliases add to all documents together. A value counts as its text plus valueSize.
	maxExpansion = 16 << 20
	valueSize    = 32
	// maxProblems limits the problems that are listed for one object.
	maxProblems = 100
)

// CheckSize returns an error if a source of this size, or all sources so far, exceed their limit. Call it before reading a file.
func CheckSize(size, total int64) error {
	switch {
	case size > MaxFileSize:
		return fmt.Errorf("the input exceeds the limit of %d MiB for one file: split it", MaxFileSize>>20)
	case total > MaxTotalSize:
		return fmt.Errorf("the files together exceed the limit of %d MiB: pass fewer at a time", MaxTotalSize>>20)
	}
	return nil
}

// budget is how much of the limits the documents so far have used.
type budget struct{ documents, expansion int }

// charge adds a document that has not been decoded yet, and returns a problem if that exceeds a limit.
func (b *budget) charge(d *document) *Problem {
	if b.documents++; b.documents > maxDocuments {
		return new(d.problem(d.line, fmt.Sprintf("the input exceeds the limit of %d documents: pass fewer at a time", maxDocuments)))
	}
	if len(d.text) > maxObjectSize && (hasOversizedItem(d.text) || !listKind.Match(d.text)) {
		return new(d.problem(d.line, oversized))
	}
	if len(d.text) > maxValues && countValues(d.text) > maxValues {
		return new(d.problem(d.line, fmt.Sprintf("the document exceeds the limit of %d values: split it into several documents", maxValues)))
	}
	if d.json || bytes.IndexByte(d.text, '&') < 0 || bytes.IndexByte(d.text, '*') < 0 {
		return nil
	}
	root, err := d.tree()
	if err != nil {
		d.failure = new(d.syntaxProblem(err)) // what cannot be measured must not be expanded
		return nil
	}
	e := expansion{added: &b.expansion, sizes: map[*yaml.Node]int{}}
	if e.size(root); e.excess != nil {
		return new(d.problem(d.fileLine(e.excess.Line),
			fmt.Sprintf("the aliases expand to more than the limit of %d MiB: use fewer or smaller anchors", maxExpansion>>20)))
	}
	return nil
}

var (
	oversized = fmt.Sprintf("the object exceeds the limit of %d MiB: shorten its values", maxObjectSize>>20)
	listKind  = regexp.MustCompile(`kind["']?\s*:\s*["']?\w*List\b`)
)

// hasOversizedItem finds an oversized object among many without parsing them. Every object has metadata.
func hasOversizedItem(text []byte) bool {
	for between := range bytes.SplitSeq(text, []byte("metadata")) {
		if len(between) > maxObjectSize {
			return true
		}
	}
	return false
}

// countValues estimates the entries of all mappings and lists from the punctuation, without parsing the text.
func countValues(text []byte) (n int) {
	for i, c := range text {
		switch c {
		case ',', '[', '{':
			n++
		case ':', '-', '?':
			if i+1 == len(text) || text[i+1] <= ' ' {
				n++
			}
		}
	}
	return n
}

// expansion measures the aliases of a document without expanding them.
type expansion struct {
	added *int
	// sizes has the expanded size of each anchor that is complete.
	sizes map[*yaml.Node]int
	// excess is the alias that exceeded the limit.
	excess *yaml.Node
}

func (e *expansion) size(node *yaml.Node) int {
	if e.excess != nil {
		return 0
	}
	if node.Kind == yaml.AliasNode {
		size, complete := e.sizes[node.Alias] // an alias inside its own anchor expands without end
		if *e.added += size; !complete || *e.added > maxExpansion {
			e.excess = node
		}
		return size
	}
	size := len(node.Value) + valueSize
	for _, c := range node.Content {
		size += e.size(c)
	}
	if node.Anchor != "" {
		e.sizes[node] = size
	}
	return size
}
