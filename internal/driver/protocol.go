// Package driver finds and runs the drivers of the resource type Custom, and parses their replies. The protocol is specified in
// docs/resources/custom-types.md.
package driver

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/printable"
)

// Version is the protocol version that this package speaks.
const Version = "1"

// Limits of one reply.
const (
	maxLine       = 1024
	maxLines      = 100_000
	maxParameters = 128
	maxQuoted     = 80
)

// Action is the argument with which a driver is run.
type Action string

// The actions of protocol version 1.
const (
	Describe   Action = "describe"
	Validate   Action = "validate"
	Online     Action = "online"
	Offline    Action = "offline"
	Terminate  Action = "terminate"
	LooksAlive Action = "looksAlive"
	IsAlive    Action = "isAlive"
)

// Result is the first word of a reply's last line.
type Result string

// Results of an action. Only the health checks may report Stopped.
const (
	OK      Result = "ok"
	Failed  Result = "failed"
	Stopped Result = "stopped"
)

// Reply is what a driver has written to file descriptor 3. Its text is safe to print.
type Reply struct {
	Result  Result
	Message string
	// Description is set by the action Describe.
	Description Description
	// Escaped is true if the reply had control characters or invalid UTF-8.
	Escaped bool
}

// Description is a driver's account of itself.
type Description struct {
	Summary string
	// Contained is true if killing the processes that Online has started stops the resource completely.
	Contained  bool
	Parameters []Parameter
}

// Parameter is a parameter that a driver accepts.
type Parameter struct {
	Name     string
	Required bool
	Summary  string
}

// CheckNames returns an error for each name that the driver does not declare, and for each required parameter that is missing.
func (d *Description) CheckNames(names []string) error {
	var errs []error
	var declared []string
	for _, p := range d.Parameters {
		declared = append(declared, p.Name)
		if p.Required && !slices.Contains(names, p.Name) {
			errs = append(errs, fmt.Errorf("the required parameter %s is missing", p.Name))
		}
	}
	for _, name := range names {
		if !slices.Contains(declared, name) {
			errs = append(errs, fmt.Errorf("the driver has no parameter %q: it accepts %v", name, declared))
		}
	}
	return errors.Join(errs...)
}

var parameterName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// parser reads the reply to one action.
type parser struct {
	action Action
	// conceal removes secrets from a line, and onProgress receives each progress message. Both may be nil.
	conceal    func(string) string
	onProgress func(string)

	reply                    Reply
	hasVersion, hasContained bool
}

// parse reads until the end of r or the first error. The reply has no Result if the driver has written none.
func (p *parser) parse(r io.Reader) (Reply, error) {
	lines := bufio.NewReaderSize(r, maxLine+1)
	for n := 1; ; n++ {
		line, err := lines.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			return Reply{}, fmt.Errorf("line %d of its reply is longer than %d bytes", n, maxLine)
		case err != nil && !errors.Is(err, io.EOF):
			return Reply{}, fmt.Errorf("reading its reply: %w", err)
		case n > maxLines && len(line) > 0:
			return Reply{}, fmt.Errorf("its reply has more than %d lines", maxLines)
		}
		if bad := p.line(strings.TrimSpace(string(line))); bad != nil {
			return Reply{}, fmt.Errorf("line %d of its reply: %w", n, bad)
		}
		if errors.Is(err, io.EOF) {
			return p.reply, nil
		}
	}
}

// text makes a part of the reply safe for status messages and terminals.
func (p *parser) text(s string) string {
	if p.conceal != nil {
		s = p.conceal(s)
	}
	safe := printable.Line(s)
	p.reply.Escaped = p.reply.Escaped || safe != strings.ReplaceAll(s, "\t", " ")
	return safe
}

func (p *parser) quoted(s string) string { return fmt.Sprintf(`"%.*s"`, maxQuoted, p.text(s)) }

// cutWord splits off the first word.
func cutWord(s string) (word, rest string) {
	if i := strings.IndexAny(s, " \t"); i >= 0 {
		return s[:i], strings.TrimSpace(s[i:])
	}
	return s, ""
}

func (p *parser) line(line string) error {
	word, rest := cutWord(line)
	switch result := Result(word); {
	case line == "":
	case p.reply.Result != "":
		return fmt.Errorf("%s follows the result %s, which must be the last line", p.quoted(line), p.reply.Result)
	case result == Failed, result == Stopped && (p.action == LooksAlive || p.action == IsAlive):
		p.reply.Result, p.reply.Message = result, p.text(rest)
	case p.action == Describe:
		return p.describe(line)
	case result == OK:
		p.reply.Result, p.reply.Message = result, p.text(rest)
	case word == "progress" && (p.action == Online || p.action == Offline):
		if message := p.text(rest); p.onProgress != nil {
			p.onProgress(message)
		}
	default:
		return p.unexpected(line)
	}
	return nil
}

func (p *parser) unexpected(line string) error {
	return fmt.Errorf("%s is not a reply to %s in protocol %s", p.quoted(line), p.action, Version)
}

func (p *parser) describe(line string) error {
	d := &p.reply.Description
	switch word, rest := cutWord(line); {
	case !p.hasVersion && word != "protocol":
		return fmt.Errorf(`expected "protocol %s" first, but got %s`, Version, p.quoted(line))
	case !p.hasVersion:
		if p.hasVersion = slices.Contains(strings.Fields(rest), Version); !p.hasVersion {
			return fmt.Errorf("the driver speaks protocol %s, and this agent speaks only %s: upgrade Quorate, or install a driver that speaks %s",
				p.quoted(rest), Version, Version)
		}
	case word == "summary":
		d.Summary = p.text(rest)
	case word == "contained" && !p.hasContained && (rest == "yes" || rest == "no"):
		d.Contained, p.hasContained = rest == "yes", true
	case word == "parameter":
		return p.parameter(rest)
	case Result(word) != OK:
		return p.unexpected(line)
	case !p.hasContained:
		return errors.New(`"contained yes" or "contained no" must come before the result`)
	default:
		p.reply.Result, p.reply.Message = OK, p.text(rest)
	}
	return nil
}

func (p *parser) parameter(line string) error {
	d := &p.reply.Description
	name, rest := cutWord(line)
	need, summary := cutWord(rest)
	switch {
	case !parameterName.MatchString(name):
		return fmt.Errorf("the parameter name %s must consist of letters, digits and underscores, and not begin with a digit", p.quoted(name))
	case need != "required" && need != "optional":
		return fmt.Errorf(`expected "required" or "optional" after the parameter %s, but got %s`, name, p.quoted(need))
	case slices.ContainsFunc(d.Parameters, func(other Parameter) bool { return other.Name == name }):
		return fmt.Errorf("the parameter %s is declared twice", name)
	case len(d.Parameters) == maxParameters:
		return fmt.Errorf("a driver may declare at most %d parameters", maxParameters)
	}
	d.Parameters = append(d.Parameters, Parameter{Name: name, Required: need == "required", Summary: p.text(summary)})
	return nil
}
