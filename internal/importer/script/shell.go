package script

import (
	"cmp"
	"iter"
	"os"
	"path"
	"regexp"
	"strings"

	"github.com/kballard/go-shellquote"
)

// This file knows enough of the shell's syntax to tell commands from comments and messages. It works line by line and
// refuses nothing, so a script in another language, or an unbalanced quote, cannot hide the lines that follow.

var (
	// preamble matches the keywords, case labels and function headers before a command.
	preamble = regexp.MustCompile(`^(\s+|[({]|(if|then|elif|else|while|until|do|!|export|local|readonly|function)\s|\w+ ?\(\)|[^\s()]+\))*`)
	// message matches a command that only prints or sends its arguments.
	message      = regexp.MustCompile(`^(\S*bin/)?(echo|printf?|mailx?|wall|(\w+_)?log(ger|ging)?([._]\w+)?|ocf_exit_reason)[\s(]`)
	pipeToShell  = regexp.MustCompile(`\|\s*(sudo\s+)?(\S*/)?(at|sh|bash|xargs)\b`)
	substitution = regexp.MustCompile("(?:\\$\\(|`)([^)`]*)[)`]?")
	assignment   = regexp.MustCompile(`^(\w+)=("[^"]*"|'[^']*'|\S*)\s*$`)

	// wrapper matches the words before the program that does the work: launchers, interpreters and their options.
	wrapper = regexp.MustCompile(`^((\S*/)?(env|sudo|exec|nohup|setsid|nice|timeout|source|\.|(ba|da|k|z)?sh|python[\d.]*|perl|ruby)` +
		`|-.*|\w+=.*|[\d.]+[sm]?)$`)
	// standardProgram matches the shell's own words, and the programs and libraries that call no script of the user.
	standardProgram = regexp.MustCompile(`^(\[+|:|}|fi|for|done|case|esac|exit|cd|test|true|false|sleep|echo|cat|ls|touch|rm|cp|mv|chmod` +
		`|wc|date|[pe]?grep|p?kill|killall|pidof|ps|curl|wget|nc|ping|ip|ss|systemctl|service|logger|\.?ocf-shellfuncs|init-functions)$`)
	// scriptPath matches a file with the suffix of a script. The first group is not empty if the path is relative.
	scriptPath   = regexp.MustCompile("(?:^|[\\s=(\\[][\"']?|([\\w.)`]\"?))(/[\\w./-]+\\.(?:sh|bash|py|pl|rb))(?:$|[^\\w.])")
	absolutePath = regexp.MustCompile(`^/[\w.-]+/[\w./-]*\w$`)
	packagedPath = regexp.MustCompile(`^((/usr)?/s?bin|/proc|/sys|/dev)/`)

	// description matches the prose in an OCF agent's meta-data, which often shows Pacemaker's commands.
	description = regexp.MustCompile(`<(long|short)desc[^<]*</(long|short)desc>`)

	lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

// logicalLines joins continued lines, and yields each result with the number of its first line.
func logicalLines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		var parts []string
		for i, line := range strings.Split(lineEnds.Replace(text)+"\n", "\n") {
			line = strings.TrimRight(line, " \t")
			parts = append(parts, strings.TrimSuffix(line, `\`))
			if strings.HasSuffix(line, `\`) && !strings.Contains(" "+line, " #") {
				continue
			}
			if !yield(i+2-len(parts), strings.Join(parts, "")) {
				return
			}
			parts = nil
		}
	}
}

// withoutDescriptions keeps only the line ends of each description.
func withoutDescriptions(text string) string {
	return description.ReplaceAllStringFunc(text, func(prose string) string { return strings.Repeat("\n", strings.Count(prose, "\n")) })
}

// splitCommands divides a line at the operators outside quotes, and removes its comment.
func splitCommands(line string) []string {
	var commands []string
	var quote byte
	start := 0
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && quote != '\'':
			i++
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '"', c == '\'':
			quote = c
		case c == '#' && (i == start || line[i-1] <= ' '):
			line = line[:i]
		case strings.HasPrefix(line[i:], ">&"), strings.HasPrefix(line[i:], "&>"):
			i++
		case c == ';', c == '|', c == '&':
			commands = append(commands, line[start:i])
			start = i + 1
		}
	}
	return append(commands, line[start:])
}

// expand replaces the variables that have a known value or a default.
func expand(command string, variables map[string]string) string {
	return os.Expand(command, func(reference string) string {
		name, fallback, _ := strings.Cut(reference, ":")
		return cmp.Or(variables[name], strings.TrimLeft(fallback, "-="), "$"+name)
	})
}

// assign records the variable, and returns true, if a command is only an assignment.
func assign(command string, variables map[string]string) bool {
	match := assignment.FindStringSubmatch(command)
	if match == nil {
		return false
	}
	value := strings.Trim(match[2], `"'`)
	variables[match[1]] = shorten(value)
	return value == shorten(value) // a longer value is searched where it stands
}

// shorten keeps a variable that contains itself from growing without end.
func shorten(value string) string { return value[:min(len(value), 256)] }

// invocation returns the program of a command with its arguments. If inline is true, the first word is the text of sh -c.
func invocation(command string) (words []string, inline bool) {
	words, err := shellquote.Split(command)
	if err != nil {
		words = strings.Fields(command)
	}

	launcher := ""
	for len(words) > 0 && wrapper.MatchString(words[0]) {
		word := words[0]
		words = words[1:]
		switch {
		case !strings.HasPrefix(word, "-"):
			launcher = path.Base(word)
		case strings.HasSuffix(launcher, "sh") && strings.HasSuffix(word, "c"):
			return words, true
		case launcher == "sudo" && word == "-u" && len(words) > 0:
			words = words[1:]
		}
	}
	return words, false
}

// ownProgram reports whether a word is a path outside the directories of the distribution and the kernel.
func ownProgram(word string) bool {
	return absolutePath.MatchString(word) && !packagedPath.MatchString(word)
}
