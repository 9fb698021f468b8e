package pacemaker

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Bounds of what is read: a CIB is a few hundred kilobytes, 105 MiB with the full history of 64 nodes and 3,000 resources.
const (
	// MaxBytes is the size of the largest CIB that Import accepts.
	MaxBytes = 256 << 20
	maxDepth = 64
	// maxElements bounds the memory that the configuration section takes.
	maxElements = 500_000
	// maxToken limits one tag, text or comment. It is twice what Linux lets an agent receive in one variable.
	maxToken = 256 << 10
)

// element is one XML element with its line.
type element struct {
	name     string
	attrs    []attribute
	children []*element
	line     int
	// known is set once the importer has recognised the element in this place.
	known bool
}

// attribute is one XML attribute. The text inside an element is kept as an attribute named textAttribute.
type attribute struct {
	name, value string
	// consumed is set once the value is in the manifests or in the report.
	consumed bool
}

const textAttribute = "#text"

// SyntaxError says where the text is not what it should be.
type SyntaxError struct {
	// Line of the text, from 1.
	Line    int
	Message string
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Message) }

func wrong(line int, format string, args ...any) error {
	return &SyntaxError{Line: line, Message: fmt.Sprintf(format, args...)}
}

// parseElements reads one XML document. The status section of a CIB, which is most of it and says nothing about what is wanted, is
// checked for its syntax and left out.
func parseElements(data []byte) (*element, error) {
	if len(data) > MaxBytes {
		return nil, wrong(1, "the file has %d bytes, more than the limit of %d", len(data), MaxBytes)
	}
	data, err := asUTF8(data)
	if err != nil {
		return nil, err
	}
	input := &tokenReader{Reader: bytes.NewReader(data)}
	d := xml.NewDecoder(input)
	d.CharsetReader = declaredCharset
	var doc document
	for {
		input.used = 0
		token, err := d.Token()
		line, _ := d.InputPos()
		switch {
		case input.used > maxToken:
			return nil, wrong(line, "a tag, text or comment exceeds the limit of %d KiB: shorten it", maxToken>>10)
		case errors.Is(err, io.EOF):
			return complete(doc.root, line)
		case err != nil:
			return nil, cmp.Or(renderedAt(line, data), syntaxError(err, line))
		}
		switch t := token.(type) {
		case xml.StartElement:
			if err := doc.start(newElement(&t, line)); err != nil {
				return nil, err
			}
		case xml.CharData:
			doc.text(t)
		case xml.EndElement:
			doc.open = doc.open[:len(doc.open)-1]
		}
	}
}

// tokenReader ends the input inside an oversized token, before the decoder has collected all of it.
type tokenReader struct {
	*bytes.Reader
	used int
}

// ReadByte is the only method that the decoder calls.
func (r *tokenReader) ReadByte() (byte, error) {
	if r.used++; r.used > maxToken {
		return 0, io.ErrShortBuffer
	}
	return r.Reader.ReadByte()
}

// document is an element tree under construction.
type document struct {
	root  *element
	open  []*element
	count int
}

func (d *document) inStatus() bool { return len(d.open) > 1 && d.open[1].name == "status" }

func (d *document) start(e *element) error {
	if len(d.open) == maxDepth {
		return wrong(e.line, "elements are nested more than %d deep", maxDepth)
	}
	if !d.inStatus() {
		if err := e.legible(); err != nil {
			return err
		}
		switch d.count++; {
		case d.count > maxElements:
			return wrong(e.line, "the configuration has more than %d elements, which is the limit", maxElements)
		case len(d.open) > 0:
			parent := d.open[len(d.open)-1]
			parent.children = append(parent.children, e)
		case d.root != nil:
			return wrong(e.line, "a second document element <%s> follows <%s>", e.name, d.root.name)
		default:
			d.root = e
		}
	}
	d.open = append(d.open, e)
	return nil
}

// text keeps the beginning of an element's text. No element of a CIB has text, so it ends up in the report.
func (d *document) text(data []byte) {
	if data = bytes.TrimSpace(data); len(data) == 0 || len(d.open) == 0 || d.inStatus() {
		return
	}
	if e := d.open[len(d.open)-1]; e.attribute(textAttribute) == nil {
		e.attrs = append(e.attrs, attribute{name: textAttribute, value: string(data[:min(len(data), 200)])})
	}
}

// complete is the document at its end.
func complete(root *element, line int) (*element, error) {
	if root == nil {
		return nil, wrong(line, "no XML element: this is not a CIB; export one with `cibadmin --query`")
	}
	return root, root.rendered()
}

func newElement(start *xml.StartElement, line int) *element {
	e := &element{name: start.Name.Local, attrs: make([]attribute, 0, len(start.Attr)), line: line}
	for _, a := range start.Attr {
		e.attrs = append(e.attrs, attribute{name: a.Name.Local, value: a.Value})
	}
	return e
}

// legible refuses attributes with a character that no manifest can have.
func (e *element) legible() error {
	for _, a := range e.attrs {
		if r, found := illegible(a.value); found {
			return wrong(e.line, "<%s id=%q>: the attribute %q has the character %U, which is not allowed in a manifest: remove it", e.name, e.id(), a.name, r)
		}
	}
	return nil
}

// illegible finds the first control character, or other one that YAML forbids or takes for the end of a line. Tabs and the ends of lines
// that people write are none.
func illegible(text string) (rune, bool) {
	at := strings.IndexFunc(text, func(r rune) bool {
		switch r {
		case '\t', '\n', '\r':
			return false
		case '\u2028', '\u2029', '\ufeff', '\ufffe', '\uffff':
			return true
		}
		return unicode.IsControl(r)
	})
	if at < 0 {
		return 0, false
	}
	r, _ := utf8.DecodeRuneInString(text[at:])
	return r, true
}

// syntaxError takes over the position and the sentence of the XML decoder.
func syntaxError(err error, line int) error {
	if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
		message := syntax.Msg
		if strings.Contains(message, "unexpected EOF") {
			message = "the file ends in the middle of an element: it is truncated"
		}
		return wrong(syntax.Line, "malformed XML: %s", message)
	}
	return wrong(line, "malformed XML: %s", err)
}

// id is the element's id, or the id that it refers to.
func (e *element) id() string { return cmp.Or(e.get("id"), e.get("id-ref")) }

func (e *element) attribute(name string) *attribute {
	for i := range e.attrs {
		if e.attrs[i].name == name {
			return &e.attrs[i]
		}
	}
	return nil
}

// get returns the value of an attribute without consuming it.
func (e *element) get(name string) string {
	if a := e.attribute(name); a != nil {
		return a.value
	}
	return ""
}

// take returns the value of an attribute and consumes it. The caller must carry the value over, or report it.
func (e *element) take(name string) string {
	a := e.attribute(name)
	if a == nil {
		return ""
	}
	a.consumed = true
	return a.value
}

// takeFlag consumes a boolean attribute that is true by default. An invalid value stays for the report.
func (e *element) takeFlag(name string) bool {
	if isBool(e.get(name)) {
		e.take(name)
	}
	return truth(e.get(name), true)
}

// takeOneOf consumes an attribute if it has one of the values, in any case, and returns that value. Otherwise it returns "".
func (e *element) takeOneOf(name string, values ...string) string {
	for _, v := range values {
		if strings.EqualFold(e.get(name), v) {
			e.take(name)
			return v
		}
	}
	return ""
}

// child returns the first child of a name and marks it as known, or returns nil.
func (e *element) child(name string) *element {
	for _, c := range e.children {
		if c.name == name {
			c.known = true
			return c
		}
	}
	return nil
}

// all returns the children of a name and marks them as known.
func (e *element) all(name string) []*element {
	if e == nil {
		return nil
	}
	var found []*element
	for _, c := range e.children {
		if c.name == name {
			c.known = true
			found = append(found, c)
		}
	}
	return found
}

// require consumes an attribute that must be there.
func (e *element) require(name string) (string, error) {
	if v := e.take(name); v != "" {
		return v, nil
	}
	return "", wrong(e.line, "<%s id=%q> has no attribute %q", e.name, e.get("id"), name)
}
