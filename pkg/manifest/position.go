package manifest

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"

	"github.com/quorate/quorate/pkg/nearest"
)

// tree returns the document's nodes with their lines, counted from its start. It parses the text again, so it is called only for a
// document with aliases or problems.
func (d *document) tree() (*yaml.Node, error) {
	d.parse.Do(func() {
		d.lines = countLines(d.text)
		if d.json {
			p := &jsonPositions{text: d.text, decoder: json.NewDecoder(bytes.NewReader(d.text)), line: 1}
			p.decoder.UseNumber()
			d.root, d.rootErr = p.node()
			return
		}
		d.root = &yaml.Node{}
		d.rootErr = yaml.Unmarshal(d.text, d.root)
	})
	return d.root, d.rootErr
}

// fileLine converts a line of the tree. YAML also counts some Unicode characters as line ends, so it may exceed the document.
func (d *document) fileLine(line int) int { return d.line + min(max(line-1, 0), d.lines) }

// jsonPositions builds the tree of a JSON value. The YAML parser refuses some of JSON's escapes.
type jsonPositions struct {
	text    []byte
	decoder *json.Decoder
	// line is the line at offset.
	line   int
	offset int64
}

func (p *jsonPositions) node() (*yaml.Node, error) {
	token, err := p.decoder.Token()
	if err != nil {
		return nil, err
	}
	p.line += countLines(p.text[p.offset:p.decoder.InputOffset()])
	p.offset = p.decoder.InputOffset()
	node := &yaml.Node{Kind: yaml.ScalarNode, Line: p.line}
	switch token {
	case json.Delim('{'):
		node.Kind = yaml.MappingNode
	case json.Delim('['):
		node.Kind = yaml.SequenceNode
	default:
		node.Value, _ = token.(string)
		return node, nil
	}
	for p.decoder.More() {
		c, err := p.node()
		if err != nil {
			return nil, err
		}
		node.Content = append(node.Content, c)
	}
	_, err = p.decoder.Token()
	return node, err
}

// located is an object with its place in a document.
type located struct {
	*document
	// prefix is the path of the object in the document: that of an item of a List.
	prefix string
	object map[string]any
}

// lineOf returns the line of a field in the file.
func (l located) lineOf(field string) int {
	root, err := l.tree()
	if err != nil {
		return l.line
	}
	return l.fileLine(lineOf(root, l.prefix+field))
}

func (l located) problemAt(object, field, message string) Problem {
	field = strings.TrimPrefix(field, "<nil>")
	field = strings.TrimPrefix(strings.TrimPrefix(field, "<root>"), ".")
	return Problem{File: l.file.Name, Line: l.lineOf(field), Object: object, Field: field, Message: message}
}

func (l located) report(object, field, message string) {
	l.file.problems = append(l.file.problems, l.problemAt(object, field, message))
}

// lineOf is the line of the field in the document, or of the innermost part of its path that is there.
func lineOf(root *yaml.Node, path string) int {
	node, line := root, root.Line
	if node.Kind == yaml.DocumentNode && len(node.Content) > 0 {
		node = node.Content[0]
		line = node.Line
	}
	for _, step := range steps(path) {
		next, at := child(node, step)
		if next == nil {
			return line
		}
		node, line = next, at
	}
	return line
}

// child finds a key of a mapping or an element of a list, and its line: a key's own, not that of its value.
func child(node *yaml.Node, step string) (*yaml.Node, int) {
	if node.Kind == yaml.AliasNode && node.Alias != nil {
		node = node.Alias
	}
	switch node.Kind {
	case yaml.MappingNode:
		for i := 0; i+1 < len(node.Content); i += 2 {
			if node.Content[i].Value == step {
				return node.Content[i+1], node.Content[i].Line
			}
		}
	case yaml.SequenceNode:
		if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(node.Content) {
			return node.Content[i], node.Content[i].Line
		}
	case yaml.DocumentNode, yaml.ScalarNode, yaml.AliasNode:
	}
	return nil, 0
}

// steps divides a path such as spec.networks[0].name or spec.capacity["cpu"].
func steps(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return strings.ContainsRune(`.[]"`, r) })
}

// hintField says what field may have been meant instead of an unknown one.
func hintField(s *schema.Structural, parent, name string) string {
	s = schemaAt(s, steps(parent))
	if s == nil {
		return ""
	}
	known := make([]string, 0, len(s.Properties))
	for field := range s.Properties {
		known = append(known, field)
	}
	const longestField = 256 // comparing a huge key with every field would take seconds
	return nearest.Hint(name[:min(len(name), longestField)], known)
}
