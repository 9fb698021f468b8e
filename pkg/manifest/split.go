package manifest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
)

// kubectlBuffer is the size of the buffers with which kubectl detects JSON and reads lines.
const kubectlBuffer = 4096

// file is a source that is being read.
type file struct {
	Source
	// warnings say where kubectl would read something else than the author sees.
	warnings  []Problem
	problems  []Problem
	documents []*document
	// pasted is true if a Markdown fence or a false space has been reported.
	pasted bool
	// tail is the length that the last three bytes have after the conversion of line ends.
	tail int
}

func (f *file) warn(line int, message string) {
	f.warnings = append(f.warnings, Problem{File: f.Name, Line: line, Message: message})
}

// normalize converts the content to UTF-8 as kubectl does, and its line ends to LF.
func (f *file) normalize() error {
	text := f.Content
	if !utf8.Valid(text) || bytes.HasPrefix(text, []byte("\ufeff")) {
		decoded, _, err := transform.Bytes(unicode.BOMOverride(unicode.UTF8.NewDecoder()), text)
		if err != nil {
			return errors.New("cannot decode the text: save the file as UTF-8: " + err.Error())
		}
		if before, _, replaced := bytes.Cut(decoded, []byte("\ufffd")); replaced {
			f.warn(1+countLines(before), "the text is not valid UTF-8, so kubectl replaces some characters: save the file as UTF-8")
		}
		text = decoded
	}
	if bytes.IndexByte(text, 0) >= 0 {
		return errors.New("the file is binary, UTF-32, or UTF-16 without a byte order mark: save it as UTF-8")
	}
	last := text[max(0, len(text)-(utf8.UTFMax-1)):]
	f.tail = len(last) - bytes.Count(last, []byte("\r\n"))
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	}
	if before, _, alone := bytes.Cut(text, []byte("\r")); alone {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
		if bytes.HasPrefix(text, []byte("---")) || bytes.Contains(text, []byte("\n---")) {
			f.warn(1+countLines(before), "lines end in CR alone, so kubectl may miss the documents after the first: save the file with LF or CRLF")
		}
	}
	f.Content = text
	return nil
}

func countLines(text []byte) int { return bytes.Count(text, []byte("\n")) }

func (f *file) isJSON() bool {
	return utilyaml.IsJSONBuffer(f.Content[:min(len(f.Content), kubectlBuffer)])
}

// split divides the content into documents by the rules of kubectl's YAMLOrJSONDecoder, which itself tells no positions: a text that
// begins with a brace is a stream of JSON values, unless it turns out to be YAML before the second value ends.
func (f *file) split() iter.Seq[*document] {
	return func(yield func(*document) bool) {
		rest, line := f.Content, 1
		if !f.isJSON() {
			f.splitYAML(rest, line, yield)
			return
		}
		decoder := json.NewDecoder(bytes.NewReader(rest))
		for count := 0; ; count++ {
			value := bytes.TrimLeft(rest, " \t\n")
			d := &document{file: f, json: true, line: line + countLines(rest[:len(rest)-len(value)])}
			switch err := decoder.Decode(&skipped{}); {
			case errors.Is(err, io.EOF):
				return
			case err != nil:
				if start, found := f.yamlStart(rest); found && count < 2 {
					f.splitYAML(rest[start:], line+countLines(rest[:start]), yield)
					return
				}
				d.failure = new(d.problem(d.line, "invalid JSON: "+err.Error()))
				yield(d)
				return
			}
			rest = f.Content[decoder.InputOffset():]
			d.text = value[:len(value)-len(rest)]
			if line = d.line + countLines(d.text); !yield(d) {
				return
			}
		}
	}
}

// yamlStart returns where kubectl continues with YAML in a text that is not JSON: after the white space of the first line. kubectl reads
// four bytes for each character there, and reports the JSON error if fewer are left or if it meets the replacement character.
func (f *file) yamlStart(text []byte) (start int, found bool) {
	for len(text)-start > f.tail {
		r, size := utf8.DecodeRune(text[start:])
		if len(bytes.TrimSpace(text[start:start+size])) > 0 {
			return start, r != utf8.RuneError
		}
		if start += size; r == '\n' {
			return start, true
		}
	}
	return 0, false
}

// skipped is a JSON value that is only checked for its syntax.
type skipped struct{}

func (*skipped) UnmarshalJSON([]byte) error { return nil }

// splitYAML divides a text that begins in the given line at its separators.
func (f *file) splitYAML(text []byte, line int, yield func(*document) bool) {
	d := &document{file: f, line: line}
	start, end := 0, 0
	for row := range bytes.Lines(text) {
		if len(row)%kubectlBuffer == 0 && row[len(row)-1] != '\n' {
			f.warn(line, "kubectl drops a last line of this length that has no line end: add one")
		}
		if after, separator := bytes.CutPrefix(row, []byte("---")); separator {
			after = bytes.TrimSpace(after)
			invalid := len(after) > 0 && after[0] != '#'
			if end > start {
				if d.text = text[start:end]; !yield(d) {
					return
				}
				d, start = &document{file: f, line: line + 1}, end+len(row)
			}
			if invalid {
				d.failure = new(d.problem(line, "invalid YAML: only a comment may follow the document separator ---"))
			}
		}
		end += len(row)
		line++
	}
	if d.text = text[start:]; len(d.text) > 0 && !bytes.HasSuffix(d.text, []byte("\n")) {
		d.text = append(slices.Clip(d.text), '\n') // kubectl ends the last line, which changes the value of a block scalar there
	}
	if len(d.text) > 0 || d.failure != nil {
		yield(d)
	}
}
