package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	yamlv2 "go.yaml.in/yaml/v2"
	"go.yaml.in/yaml/v3"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	sigsjson "sigs.k8s.io/json"
	sigsyaml "sigs.k8s.io/yaml"
)

// document is one YAML document or JSON value of a file.
type document struct {
	file *file
	text []byte
	// line is the line of the file in which the text begins.
	line int
	json bool

	content any
	// failure says why there is no content.
	failure *Problem
	// lost describes text that kubectl would drop without a message.
	lost *Problem
	// explained is set once reportPasteProblem has searched the text.
	explained bool

	parse   sync.Once
	root    *yaml.Node
	rootErr error
	lines   int

	// searched is set by hiddenSpace, because the items of a List share their document.
	searched bool
}

func (d *document) problem(line int, message string) Problem {
	return Problem{File: d.file.Name, Line: line, Message: message}
}

// decode sets the content, with the values that kubectl would send.
func (d *document) decode() {
	if d.failure != nil {
		return
	}
	decode := d.decodeYAML
	if d.json {
		decode = d.decodeJSON
	}
	repeats, err := decode()
	if err != nil {
		d.content, d.failure = nil, new(d.syntaxProblem(err))
		d.explainFailure()
		return
	}
	if !repeats {
		return
	}
	// The strict parser also objects to a key that overrides a merged one, which is what merge keys are for.
	if root, err := d.tree(); err == nil {
		if key := repeatedKey(root); key != nil {
			d.lost = new(d.problem(d.fileLine(key.Line), fmt.Sprintf("key %q already set: kubectl would use only its last value; remove one", key.Value)))
		}
	}
}

func (d *document) decodeJSON() (repeats bool, err error) {
	repeated, err := sigsjson.UnmarshalStrict(d.text, &d.content, sigsjson.DisallowDuplicateFields)
	return len(repeated) > 0, err
}

// decodeYAML uses kubectl's parser, which reads YAML 1.1.
func (d *document) decodeYAML() (repeats bool, err error) {
	decoder := yamlv2.NewDecoder(bytes.NewReader(d.text))
	decoder.SetStrict(true)
	var value, next any
	err = decoder.Decode(&value)
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	if _, repeats = errors.AsType[*yamlv2.TypeError](err); err != nil && !repeats {
		return false, err
	}
	if err := decoder.Decode(&next); !errors.Is(err, io.EOF) {
		line := d.line
		if err != nil {
			line = d.syntaxProblem(err).Line
		}
		d.lost = new(d.problem(line, "kubectl would ignore the text after the end of this document: check the indentation, or add a line with ---"))
	}
	var plain bool
	if d.content, plain = plainJSON(value); plain && !repeats {
		return false, nil
	}
	raw, err := sigsyaml.YAMLToJSON(d.text)
	if err != nil {
		return false, err
	}
	d.content = nil
	return repeats, utiljson.Unmarshal(raw, &d.content)
}

// plainJSON converts the usual YAML values directly. It returns false for those that change on kubectl's way through JSON, such as
// floats and keys that are not strings.
func plainJSON(value any) (converted any, plain bool) {
	switch v := value.(type) {
	case nil, bool:
		return value, true
	case string:
		return value, utf8.ValidString(v)
	case int:
		return int64(v), true
	case []any:
		for i := range v {
			if v[i], plain = plainJSON(v[i]); !plain {
				return nil, false
			}
		}
		return value, true
	case map[any]any:
		object := make(map[string]any, len(v))
		for key, member := range v {
			name, isString := key.(string)
			if object[name], plain = plainJSON(member); !plain || !isString || !utf8.ValidString(name) {
				return nil, false
			}
		}
		return object, true
	}
	return nil, false
}

// repeatedKey returns a key that its mapping already has, or nil.
func repeatedKey(node *yaml.Node) *yaml.Node {
	seen := map[string]bool{}
	for i, c := range node.Content {
		if node.Kind == yaml.MappingNode && i%2 == 0 && c.Kind == yaml.ScalarNode && c.Tag != "!!merge" {
			if seen[c.Value] {
				return c
			}
			seen[c.Value] = true
		}
		if key := repeatedKey(c); key != nil {
			return key
		}
	}
	return nil
}

var yamlLine = regexp.MustCompile(`^yaml: line (\d+)`)

// syntaxProblem converts a parser's error, which counts lines from the start of the document.
func (d *document) syntaxProblem(err error) Problem {
	if d.json {
		return d.problem(d.line, "invalid JSON: "+err.Error())
	}
	line, message := d.line, err.Error()
	if m := yamlLine.FindStringSubmatch(message); m != nil {
		n, _ := strconv.Atoi(m[1]) // the parser printed an int
		line += min(max(n-1, 0), countLines(d.text))
		message = fmt.Sprintf("yaml: line %d%s", line, strings.TrimPrefix(message, m[0]))
	}
	return d.problem(line, "invalid YAML: "+message)
}

// Decode returns the values of the documents in a text that need not be Kubernetes objects, such as a spec alone. The syntax and the
// limits are those of Read. Empty documents are left out.
func Decode(text []byte) ([]any, error) {
	files, refusal := decodeAll([]Source{{Content: text}})
	if refusal != nil {
		return nil, errors.New(refusal.Message)
	}
	var values []any
	for _, d := range files[0].documents {
		switch {
		case d.failure != nil:
			return nil, errors.New(strings.Replace(d.failure.Message, "yaml: ", "", 1))
		case d.lost != nil:
			return nil, fmt.Errorf("invalid YAML: line %d: %s", d.lost.Line, d.lost.Message)
		case d.content != nil:
			values = append(values, d.content)
		}
	}
	return values, nil
}
