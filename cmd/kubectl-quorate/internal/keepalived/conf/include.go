package conf

import (
	"path"
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/importer/unrendered"
)

func (p *parser) readFile(name string) error {
	if p.filesRead++; p.filesRead > maxFiles {
		return p.at.Errorf("more than %d files are included", maxFiles)
	}
	content, err := p.files.Read(name, MaxBytes)
	if err != nil {
		return err
	}
	outer := p.at
	defer func() { p.at = outer }()
	p.at = Position{File: name, Line: 1}
	if p.bytesRead += len(content); p.bytesRead > MaxBytes {
		return p.at.Errorf("the files of this host have more than %d bytes in total", MaxBytes)
	}
	text := strings.TrimPrefix(string(content), "\ufeff")
	if strings.Contains(text, "\x00") {
		return p.at.Errorf("the file contains NUL bytes: if it is UTF-16, convert it to UTF-8")
	}
	for raw := range strings.SplitSeq(text, "\n") {
		if err := p.physicalLine(strings.TrimRight(raw, "\r")); err != nil {
			return err
		}
		p.at.Line++
	}
	p.defining = ""
	return nil
}

func (p *parser) physicalLine(raw string) error {
	if strings.Contains(raw, "\r") {
		return p.at.Errorf("a line ends with a carriage return alone: convert the line ends to LF")
	}
	line := stripComment(raw)
	if line == "" {
		p.defining = "" // in keepalived's VRRP process, an empty line or a comment ends a multi-line definition
		return nil
	}
	// The markup may contain # or !, so only its start must be outside the comment.
	if at := unrendered.Index(strings.TrimLeft(raw, " \t")); at >= 0 && at < len(line) && !nestedAlternatives.MatchString(line) {
		return p.at.Errorf("%s", unrendered.Message)
	}
	return p.line(line)
}

// nestedAlternatives matches an include of a pattern such as {{a,b},{c,d}}.
var nestedAlternatives = regexp.MustCompile(`include\w?\s+\S*\{\{[^\s}]*,`)

var includeLine = regexp.MustCompile(`^include[rmwba]?[ \t]+(.*)$`)

func (p *parser) include(pattern string) error {
	if p.includeDepth++; p.includeDepth > maxDepth {
		return p.at.Errorf("includes are nested more than %d deep: check for a file that includes itself", maxDepth)
	}
	defer func() { p.includeDepth-- }()
	names, err := p.glob(p.localPattern(pattern))
	if err != nil {
		return err
	}
	if len(names) == 0 && !strings.ContainsAny(pattern, "*?[{") {
		return p.at.Errorf("the included file %q is missing: copy it from the host, or remove the line", p.localPattern(pattern))
	}
	if len(names) == 0 {
		p.config.EmptyIncludes = append(p.config.EmptyIncludes, Reference{p.at, pattern})
	} else if path.IsAbs(pattern) && !strings.HasPrefix(pattern, Directory+"/") {
		p.config.ForeignIncludes = append(p.config.ForeignIncludes, Reference{p.at, pattern})
	}
	for _, name := range names {
		if err := p.readFile(name); err != nil {
			return err
		}
	}
	return nil
}

var globEscaper = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// localPattern translates a pattern on the host to one on this machine.
func (p *parser) localPattern(pattern string) string {
	if rest, ok := strings.CutPrefix(pattern, Directory+"/"); ok {
		return path.Join(globEscaper.Replace(p.home), rest)
	}
	if path.IsAbs(pattern) {
		return pattern
	}
	return path.Join(globEscaper.Replace(path.Dir(p.at.File)), pattern)
}

// hostDirectory is the directory of the current file on its host.
func (p *parser) hostDirectory() string {
	dir := path.Dir(p.at.File)
	if rest, ok := strings.CutPrefix(dir+"/", p.home+"/"); ok {
		return path.Join(Directory, rest)
	}
	if path.IsAbs(dir) {
		return dir
	}
	return path.Join(Directory, dir)
}

// glob matches as glob(3) does with GLOB_BRACE: alternatives in order, and no hidden files unless the pattern names them.
func (p *parser) glob(pattern string) ([]string, error) {
	if err := p.step(); err != nil {
		return nil, err
	}
	var names []string
	if patterns := alternatives(pattern); patterns != nil {
		for _, alternative := range patterns {
			found, err := p.glob(alternative)
			if err != nil {
				return nil, err
			}
			names = append(names, found...)
		}
		return names, nil
	}
	if p.patterns++; p.patterns > maxFiles {
		return nil, p.at.Errorf("more than %d files are included", maxFiles)
	}
	found, err := p.files.Glob(pattern)
	if err != nil {
		return nil, p.at.Errorf("include: %w", err)
	}
	for _, name := range found {
		if !strings.HasPrefix(path.Base(name), ".") || strings.HasPrefix(path.Base(pattern), ".") {
			names = append(names, name)
		}
	}
	return names, nil
}

// alternatives expands the first {a,b} of a pattern. It returns nil if there is none.
func alternatives(pattern string) []string {
	open := strings.IndexByte(pattern, '{')
	if open < 0 {
		return nil
	}
	var choices []string
	depth, start := 0, open+1
	for i := start; i < len(pattern); i++ {
		switch c := pattern[i]; {
		case c == '{':
			depth++
		case c == '}' && depth > 0:
			depth--
		case c == ',' && depth == 0:
			choices, start = append(choices, pattern[start:i]), i+1
		case c == '}':
			choices = append(choices, pattern[start:i])
			for n, choice := range choices {
				choices[n] = pattern[:open] + choice + pattern[i+1:]
			}
			return choices
		}
	}
	return nil
}
