package pacemaker

import (
	"bytes"

	"github.com/quorate/quorate/internal/importer/unrendered"
)

// rendered refuses a text with template markup.
func rendered(line int, text string) error {
	if unrendered.Index(text) >= 0 {
		return wrong(line, "%s", unrendered.Message)
	}
	return nil
}

// renderedAt is rendered for one line of a file.
func renderedAt(line int, data []byte) error {
	number := 0
	for text := range bytes.Lines(data) {
		if number++; number == line {
			return rendered(line, string(text[:min(len(text), maxToken)]))
		}
	}
	return nil
}

// rendered refuses template markup in the attributes and text of an element and its descendants. Descriptions may contain anything.
func (e *element) rendered() error {
	for _, a := range e.attrs {
		if err := rendered(e.line, `"`+a.value+`"`); err != nil && a.name != "description" {
			return err
		}
	}
	for _, child := range e.children {
		if err := child.rendered(); err != nil {
			return err
		}
	}
	return nil
}
