package keepalived

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/importer/secret"
)

// maxArguments leaves room for env and for notify's arguments within the API's limit of 64.
const maxArguments = 44

const maxArgumentLength = 1024

// unresolved matches the parameters whose values only the running keepalived knows.
var unresolved = regexp.MustCompile(`\$\{?_(ENV|RANDOM)\b`)

// usable reports whether words may be copied to a manifest. If not, it reports the statement without quoting them.
func (im *importer) usable(s *conf.Statement, words []string) bool {
	line := strings.Join(words, " ")
	drop := func(what, do string) bool {
		im.drop(im.read[s], report.NotImported, s, do, "%s", what)
		return false
	}
	switch {
	case s.HasSecret || secret.InCommand(line):
		return drop("the command seems to contain a password, which a manifest must not have", "move it into a script file, and import again")
	case unresolved.MatchString(line):
		return drop("the value of ${_ENV} or ${_RANDOM} is not known", "write the value into the file, and import again")
	case len(words) > maxArguments:
		return drop("the command has too many arguments", "move it into a script file, and import again")
	case !utf8.ValidString(line) || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsGraphic(r) }):
		return drop("the text has control characters, or is not UTF-8", "move it into a script file, and import again")
	}
	return true
}

// Words that only a shell understands: at the start of a command, and anywhere in it.
var (
	shellKeywords  = strings.Fields("[[ ! ( if for while until case exit cd source .")
	shellOperators = strings.Fields("&& || | ;")
)

// command reads a script and the words after it. argv is nil if the script cannot be imported.
func (im *importer) command(s *conf.Statement) (argv, rest []string) {
	argv, rest, ok := s.Command()
	if !ok {
		im.invalid(s, "a command with balanced quotes")
		return nil, nil
	}
	if !im.usable(s, argv) {
		return nil, nil
	}
	if strings.IndexAny(argv[0], "“”„‘’") == 0 {
		im.drop(im.read[s], report.Todo, s, `replace them with straight quotes ("), and import again`,
			"the command is in typographic quotes, which keepalived takes for part of its name")
		return nil, nil
	}
	if slices.Contains(shellKeywords, argv[0]) || slices.ContainsFunc(argv, func(word string) bool { return slices.Contains(shellOperators, word) }) {
		im.drop(im.read[s], report.Todo, s, "write it as \"/bin/sh -c '...'\" or move it into a script file, and import again",
			"the command has shell syntax, but runs without a shell")
	}
	// keepalived gives "</dev/tcp/HOST/PORT" and the like to a shell, which tests whether the file opens.
	if file, ok := strings.CutPrefix(strings.Join(argv, ""), "<"); ok && strings.HasPrefix(file, "/") {
		return []string{"/bin/bash", "-c", `: <"$1"`, "open", file}, rest
	}
	// env searches the PATH and runs a script without #! in a shell, as keepalived does.
	return slices.Concat([]string{"/usr/bin/env"}, argv), rest
}

// inspect searches a command and its scripts. If they use keepalived, it keeps their groups Offline and returns true.
func (im *importer) inspect(h *host, s *conf.Statement, argv []string, remedy string) (usesKeepalived bool) {
	for _, f := range h.scripts.Inspect(shellquote.Join(argv...)) {
		if f.UsesManager {
			im.drop(im.read[s], f.Severity, s, remedy, "%s, which will no longer hold the addresses", f.What)
			usesKeepalived = true
		} else {
			im.add(f.Severity, s, f.Do, "%s", f.What)
		}
	}
	return usesKeepalived
}
