// Package script finds the lines of a command, and of the scripts that it calls, that use the former cluster manager.
// Such a line loses its effect after a migration. The package only searches text, and never runs anything.
package script

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/importer/secret"
)

const (
	// MaxBytes is the size of the largest script that is searched.
	MaxBytes = 256 << 10
	// maxFiles limits the files that one command leads to.
	maxFiles = 64
	// maxSearched limits the text of all searches of an Inspector, after variables are replaced.
	maxSearched = 4 << 20
)

// Reader returns a file by its clean, absolute path on the host. It may cut the content after MaxBytes+1 bytes.
// local says that the user supplied no copy, so the content is that of this machine's file.
type Reader func(path string) (content []byte, local bool, err error)

// Finding is an entry for the report. It never quotes a line, which may contain a password.
type Finding struct {
	// UsesManager marks a line that uses the manager. The remedy then depends on the script's job, so Do is empty.
	UsesManager bool
	Severity    report.Severity
	What, Do    string
}

// Inspector searches the commands of one host.
type Inspector struct {
	Manager Manager
	// Read is nil if no files are available.
	Read Reader

	results  map[string][]Finding
	searched int
}

// Inspect searches a shell command line, and the scripts that it calls.
func (in *Inspector) Inspect(command string) []Finding {
	if found, ok := in.results[command]; ok {
		return found
	}

	s := &search{Inspector: in, seen: map[string]bool{}, variables: map[string]string{}}
	s.text("", command)
	if in.searched > maxSearched {
		s.unchecked("the command", fmt.Errorf("the scripts together exceed the limit of %d MiB", maxSearched>>20))
	}

	if in.results == nil {
		in.results = map[string][]Finding{}
	}
	in.results[command] = s.findings
	return s.findings
}

// search is the state of one call of Inspect. All files share the variables, because one may source another.
type search struct {
	*Inspector
	seen      map[string]bool
	variables map[string]string
	findings  []Finding
}

var otherLanguage = regexp.MustCompile(`^#!.*(python|perl|ruby)`)

// text searches a script, or the command itself if file is empty.
func (s *search) text(file, text string) {
	shell := !otherLanguage.MatchString(text) && path.Ext(file) != ".py"
	for number, line := range logicalLines(withoutDescriptions(text)) {
		runsOutput := pipeToShell.MatchString(line)
		for _, command := range splitCommands(line) {
			if s.searched > maxSearched {
				return
			}
			command = expand(command, s.variables)
			if s.searched += len(command); s.searched > maxSearched {
				return
			}

			command = strings.TrimPrefix(command, preamble.FindString(command))
			onlyText := shell && assign(command, s.variables) || message.MatchString(command) && !runsOutput
			if !onlyText {
				s.command(file, number, command)
			}
			for _, inner := range substitution.FindAllStringSubmatch(command, -1) {
				s.command(file, number, inner[1])
			}
		}
	}
}

func (s *search) command(file string, line int, command string) {
	if s.Manager.usedBy(command) {
		where := "the command"
		if file != "" {
			where = fmt.Sprintf("line %d of %s", line, file)
		}
		what := where + " controls or queries " + s.Manager.name
		s.findings = append(s.findings, Finding{UsesManager: true, Severity: report.Todo, What: what})
		return
	}

	words, inline := invocation(command)
	switch {
	case len(words) == 0:
	case inline && file == "":
		s.text("", words[0])
		return
	case standardProgram.MatchString(path.Base(words[0])):
		return
	case file == "" && secret.InCommand(words[0]):
		s.unchecked("the command", errors.New("its program is not a file"))
	case file == "":
		for i, word := range words {
			s.variables[strconv.Itoa(i)] = shorten(word)
		}
		s.follow(words[0])
	case ownProgram(words[0]):
		s.follow(words[0])
	}
	s.followNamed(file, command)
}

// followNamed searches the scripts that a command names anywhere, for example in an argument of flock or os.system.
func (s *search) followNamed(file, command string) {
	for _, match := range scriptPath.FindAllStringSubmatch(command, maxFiles) {
		if match[1] == "" {
			s.follow(match[2])
		} else if file != "" && !strings.Contains(command, "$OCF_FUNCTIONS_DIR"+match[2]) {
			s.follow(path.Dir(file) + match[2]) // as in $(dirname $0)/common.sh
		}
	}
}

// follow searches a file, unless it is a compiled program.
func (s *search) follow(name string) {
	name = path.Clean(name)
	if s.seen[name] || len(s.seen) > maxFiles {
		return
	}
	s.seen[name] = true

	content, local, err := s.lookUp(name)
	switch {
	case len(s.seen) > maxFiles:
		s.unchecked("the command", fmt.Errorf("it leads to more than %d files", maxFiles))
	case err != nil:
		s.unchecked(name, err)
	case bytes.HasPrefix(content, []byte("\x7fELF")):
	case len(content) > MaxBytes:
		s.unchecked(name, fmt.Errorf("it exceeds the limit of %d KiB", MaxBytes>>10))
	case len(content) == 0 || bytes.IndexByte(content, 0) >= 0:
		s.unchecked(name, errors.New("it is empty, or is not plain text"))
	default:
		if local {
			what := name + " was read from this machine, and is assumed to be the same on the hosts"
			s.findings = append(s.findings, Finding{Severity: report.Note, What: what})
		}
		s.text(name, strings.TrimPrefix(string(content), "\ufeff"))
	}
}

// lookUp reads a file. It looks for a bare name in the directories of the usual PATH.
func (s *search) lookUp(name string) (content []byte, local bool, err error) {
	directories := []string{"/"}
	if !strings.Contains(name, "/") {
		directories = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"}
	}

	for i := 0; s.Read != nil && i < len(directories); i++ {
		content, local, err = s.Read(path.Join(directories[i], name))
		if !errors.Is(err, fs.ErrNotExist) {
			return content, local, err
		}
	}
	return nil, false, fs.ErrNotExist
}

func (s *search) unchecked(name string, why error) {
	do := "check yourself that it does not control or query " + s.Manager.name
	if errors.Is(why, fs.ErrNotExist) {
		do = "copy it, with its full path, into the directory of the imported file and import again, or " + do
	}
	what := fmt.Sprintf("%s was not checked: %v", shorten(name), why)
	s.findings = append(s.findings, Finding{Severity: report.Todo, What: what, Do: do})
}
