// Package conf reads keepalived.conf into a tree of statements. It follows keepalived's lib/parser.c for comments, quotes,
// includes, conditional lines, parameters, ~SEQ and ~LST. It does not know what the keywords mean.
//
// No error quotes the text of a line, because any line may contain a password.
package conf

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Limits for the configuration of one host, including all included files.
const (
	// MaxBytes limits the size of the files, and also the size of the text after expansion.
	MaxBytes = 2 << 20
	// maxSteps limits the total number of lines, substitutions and alternatives in include patterns.
	maxSteps = 200_000
	maxFiles = 1000
	// maxStatements also limits the length of the report.
	maxStatements = 20_000
	// maxDepth limits the nesting of blocks and of includes.
	maxDepth = 16
	// maxExpansionDepth limits the nesting of loops and parameters.
	maxExpansionDepth = 64
	// maxLine is keepalived's own limit.
	maxLine = 1023
)

// Directory is where keepalived's configuration normally is. The directory of the main file stands in for it, so that
// the copies of several hosts can be read on one machine.
const Directory = "/etc/keepalived"

// Files gives access to the configuration files.
type Files interface {
	// Read returns the content of a file, or an error if it has more than limit bytes.
	Read(name string, limit int) ([]byte, error)
	// Glob returns the regular files that match a pattern of [path.Match], sorted.
	Glob(pattern string) ([]string, error)
}

// Position is a line of a file. The lines of an expansion have the position of the line that caused it.
type Position struct {
	File string
	Line int
}

// Errorf returns an error that begins with the position.
func (p Position) Errorf(format string, args ...any) error {
	return fmt.Errorf("%s:%d: %w", p.File, p.Line, fmt.Errorf(format, args...))
}

// Statement is a keyword with its arguments, or an entry of a list, and the block that follows it.
type Statement struct {
	Position
	Keyword string
	Args    []string
	Block   []*Statement
	// Text is the statement before it was split into words. Commands have their own quoting rules.
	Text string
	// Sensitive is set if the statement shares its line with a password, and so may be a part of it.
	Sensitive bool
	// HasSecret is set if the line contains a parameter whose name suggests a password.
	HasSecret bool
}

// Reference is a name or path that a line mentions.
type Reference struct {
	Position
	Name string
}

// Config is the configuration of one host.
type Config struct {
	Statements []*Statement
	// Conditions has the first use of each configuration ID in a conditional line.
	Conditions []Reference
	// EmptyIncludes are the include patterns that match no file.
	EmptyIncludes []Reference
	// ForeignIncludes are the absolute includes outside Directory, which were read from this machine.
	ForeignIncludes []Reference
	// AssumedDirectory lists the uses of ${_PWD}.
	AssumedDirectory []Position
}

// Parse reads a file as keepalived does with --config-id set to id.
func Parse(files Files, name, id string) (*Config, error) {
	root := &Statement{}
	p := &parser{
		files: files, id: id, home: path.Dir(name), open: []*Statement{root}, conditions: map[string]bool{},
		parameters: map[string][]string{"_INSTANCE": {id}, "_HASH": {"#"}, "_BANG": {"!"}},
	}
	if err := p.readFile(name); err != nil {
		return nil, err
	}
	if len(p.open) > 1 {
		return nil, p.open[len(p.open)-1].Errorf("the block has no closing }: the file may be truncated")
	}
	p.config.Statements = root.Block
	return &p.config, nil
}

type parser struct {
	files    Files
	id, home string
	config   Config
	at       Position

	// parameters have one element for each line of their value. defining names the one whose lines are being read.
	parameters map[string][]string
	defining   string
	conditions map[string]bool
	usedSecret bool

	// open are the enclosing blocks, and last is the statement that a { would belong to.
	open []*Statement
	last *Statement

	includeDepth, expansionDepth                                int
	patterns, filesRead, bytesRead, bytesExpanded, steps, added int
}

// step counts one unit of work, so that no input can take long.
func (p *parser) step() error {
	if p.steps++; p.steps > maxSteps {
		return p.at.Errorf("the configuration needs more than %d lines and substitutions: check for a parameter that contains itself, or a large ~SEQ", maxSteps)
	}
	return nil
}

// statements adds an expanded line to the tree. Braces outside double quotes separate statements.
func (p *parser) statements(line string) error {
	if p.bytesExpanded += len(line); p.bytesExpanded > MaxBytes {
		return p.at.Errorf("the configuration expands to more than %d bytes", MaxBytes)
	}
	sensitive := strings.Contains(line, "auth_pass") || strings.Contains(line, "password") || strings.Contains(line, "key ")
	start, quoted := 0, false
	for i := range len(line) {
		switch c := line[i]; {
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' && !unresolvedAt(line, i), c == '}' && !inUnresolved(line[start:i]):
			p.add(line[start:i], sensitive)
			if err := p.brace(c); err != nil {
				return err
			}
			start = i + 1
		}
	}
	p.add(line[start:], sensitive)
	p.usedSecret = false
	if p.added > maxStatements {
		return p.at.Errorf("the configuration has more than %d statements", maxStatements)
	}
	return nil
}

// unresolvedAt reports whether the { at an index belongs to a parameter that was not replaced.
func unresolvedAt(line string, i int) bool { return i > 0 && line[i-1] == '$' }

func inUnresolved(text string) bool {
	return strings.LastIndex(text, "${") > strings.LastIndex(text, "}")
}

func (p *parser) add(text string, sensitive bool) {
	words := fields(text)
	if len(words) == 0 {
		return
	}
	p.added++
	p.last = &Statement{Position: p.at, Keyword: words[0], Args: slices.Clip(words[1:]), Text: text, Sensitive: sensitive || p.usedSecret, HasSecret: p.usedSecret}
	parent := p.open[len(p.open)-1]
	parent.Block = append(parent.Block, p.last)
}

func (p *parser) brace(c byte) error {
	switch {
	case c == '}' && len(p.open) == 1:
		return p.at.Errorf("this } closes no block")
	case c == '}':
		p.open = p.open[:len(p.open)-1]
	case p.last == nil:
		return p.at.Errorf("this { follows no keyword")
	case len(p.open) > maxDepth:
		return p.at.Errorf("blocks are nested more than %d deep", maxDepth)
	default:
		p.open = append(p.open, p.last)
	}
	p.last = nil
	return nil
}
