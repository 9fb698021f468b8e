package conf

import (
	"regexp"
	"strconv"
	"strings"
)

var (
	definition = regexp.MustCompile(`^\$([A-Za-z_]\w*)=[ \t]*(.*)$`)
	// A parameter without braces must be followed by a blank, a comma, a closing parenthesis or the end of the line.
	parameterUse = regexp.MustCompile(`^\$(?:\{([A-Za-z_]\w*)\}|([A-Za-z_]\w*)(?:[ \t,)]|$))`)
	loopLine     = regexp.MustCompile(`^~(SEQx?|LST)[ \t]*\(([^)]*)\)[ \t]*(.*)$`)
	secretName   = regexp.MustCompile(`(?i)pass(w|_|$)|secret|token|api_?key|(^|_)pw$|.[^_]_?pwd$`)
	listItem     = regexp.MustCompile(`\{[^}]*\}|[^,{} \t]+`)
)

// line processes a line without a comment.
func (p *parser) line(line string) error {
	if err := p.step(); err != nil {
		return err
	}
	if len(line) > maxLine {
		return p.at.Errorf("the line is longer than keepalived's limit of %d bytes", maxLine)
	}
	if p.defining != "" {
		p.define(p.defining, p.parameters[p.defining], line)
		return nil
	}
	switch {
	case line == "":
		return nil
	case line[0] == '@':
		return p.line(p.conditional(line))
	case line[0] == '~':
		return p.nested(func() error { return p.loop(line) })
	}
	if m := definition.FindStringSubmatch(line); m != nil {
		p.define(m[1], nil, m[2])
		return nil
	}
	expanded, err := p.substitute(line)
	switch {
	case err != nil:
		return err
	case len(expanded) > 1 || expanded[0] != line:
		return p.nested(func() error { return p.lines(expanded) })
	}
	if m := includeLine.FindStringSubmatch(line); m != nil {
		return p.include(m[1])
	}
	return p.statements(line)
}

func (p *parser) lines(lines []string) error {
	for _, line := range lines {
		if err := p.line(strings.Trim(line, " \t")); err != nil {
			return err
		}
	}
	return nil
}

func (p *parser) nested(expand func() error) error {
	if p.expansionDepth++; p.expansionDepth > maxExpansionDepth {
		return p.at.Errorf("expansions are nested more than %d deep: check for a parameter that contains itself", maxExpansionDepth)
	}
	defer func() { p.expansionDepth-- }()
	return expand()
}

// conditional returns the rest of a line that begins with @ID or @^ID, or "" if the line is not for this host.
func (p *parser) conditional(line string) string {
	end := strings.IndexAny(line, " \t")
	if end < 0 {
		return ""
	}
	id, negated := strings.CutPrefix(line[1:end], "^")
	if !p.conditions[id] {
		p.conditions[id] = true
		p.config.Conditions = append(p.config.Conditions, Reference{p.at, id})
	}
	if (id == p.id) == negated {
		return ""
	}
	return strings.TrimLeft(line[end:], " \t")
}

// define sets a parameter to its earlier lines and one more. A backslash at the end announces another line.
func (p *parser) define(name string, lines []string, text string) {
	text, continued := strings.CutSuffix(text, `\`)
	if text = strings.TrimRight(text, " \t"); text != "" {
		lines = append(lines, text)
	}
	p.parameters[name], p.defining = lines, ""
	if continued {
		p.defining = name
	}
}

// substitute replaces the defined parameters of a line, also those inside their values. A multi-line value is replaced only
// at the end of the line, and its lines are returned unexpanded.
func (p *parser) substitute(line string) ([]string, error) {
	for i := 0; i < len(line); {
		value, length := p.parameterAt(line[i:])
		if length == 0 {
			i++
			continue
		}
		if err := p.step(); err != nil {
			return nil, err
		}
		if len(value) > 1 {
			return append([]string{line[:i] + value[0]}, value[1:]...), nil
		}
		text := strings.Join(value, "")
		if line = line[:i] + text + line[i+length:]; len(line) > maxLine {
			return nil, p.at.Errorf("the line expands to more than keepalived's limit of %d bytes", maxLine)
		}
		if i == 0 && strings.IndexAny(text, "~@") == 0 {
			break // the loop or the condition comes first
		}
	}
	return []string{line}, nil
}

// parameterAt returns the value of the parameter at the start of a text, and the length of the reference, or else 0.
func (p *parser) parameterAt(text string) (value []string, length int) {
	if text[0] != '$' {
		return nil, 0
	}
	m := parameterUse.FindStringSubmatch(text)
	if m == nil {
		return nil, 0
	}
	name, length := m[1], len(m[0])
	if name == "" {
		name, length = m[2], len(m[2])+1
	}
	value, defined := p.parameters[name]
	if !defined && name == "_PWD" {
		p.config.AssumedDirectory = append(p.config.AssumedDirectory, p.at)
		return []string{p.hostDirectory()}, length
	}
	if !defined || len(value) > 1 && length < len(text) {
		return nil, 0
	}
	p.usedSecret = p.usedSecret || secretName.MatchString(name)
	return value, length
}

func (p *parser) loop(line string) error {
	m := loopLine.FindStringSubmatch(line)
	switch {
	case m == nil:
		return p.at.Errorf("a line that begins with ~ must be ~SEQ(...), ~SEQx(...) or ~LST(...)")
	case m[1] == "LST":
		return p.list(listItem.FindAllString(m[2], -1), m[3])
	}
	name, bounds, _ := strings.Cut(m[2], ",")
	expanded, err := p.substitute(bounds)
	if err != nil {
		return err
	}
	first, step, last, ok := sequence(strings.Join(expanded, " "))
	if !ok {
		return p.at.Errorf("~SEQ needs (NAME, [START, [STEP,]] END), with a step that leads from START to END")
	}
	base := 10
	if m[1] == "SEQx" {
		base = 16
	}
	for n := first; step > 0 && n <= last || step < 0 && n >= last; n += step {
		p.parameters[strings.TrimSpace(name)] = []string{strconv.FormatInt(n, base)}
		if err := p.line(m[3]); err != nil {
			return err
		}
	}
	return nil
}

// sequence reads "END", "START, END" or "START, STEP, END".
func sequence(text string) (first, step, last int64, ok bool) {
	var numbers []int64
	for field := range strings.SplitSeq(text, ",") {
		n, err := strconv.ParseInt(strings.TrimSpace(field), 0, 40)
		if err != nil {
			return 0, 0, 0, false
		}
		numbers = append(numbers, n)
	}
	first, step, last = numbers[0], 1, numbers[len(numbers)-1]
	if len(numbers) == 1 {
		first = 1
		if last < 0 {
			first = -1
		}
	}
	if len(numbers) == 3 {
		step = numbers[1]
	} else if last < first || len(numbers) == 1 && last < 0 {
		step = -1
	}
	return first, step, last, len(numbers) <= 3 && step != 0 && (first == last || (first < last) == (step > 0))
}

// list runs a ~LST. The first item has the names, and each other item has their values.
func (p *parser) list(items []string, body string) error {
	if len(items) < 2 {
		return p.at.Errorf("~LST needs (NAME, VALUE, ...) or ({NAME, ...}, {VALUE, ...}, ...)")
	}
	split := func(item string) []string { return strings.Split(strings.Trim(item, "{}"), ",") }
	names := split(items[0])
	for _, item := range items[1:] {
		values := split(item)
		if len(values) > len(names) {
			return p.at.Errorf("~LST has more values than names")
		}
		for i, name := range names {
			var value []string
			if i < len(values) {
				value = []string{strings.TrimSpace(values[i])}
			}
			p.parameters[strings.TrimSpace(name)] = value
		}
		if err := p.line(body); err != nil {
			return err
		}
	}
	return nil
}
