package keepalived

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/internal/importer/report"
)

// scope is a part of the configuration that groups may need, such as an instance or a script.
type scope struct {
	// blockedBy is the first statement that the scope needs and that was not carried over.
	blockedBy *conf.Statement
	needs     []*scope
}

// cause returns the statement that blocks the scope or one that it needs, or nil.
func (s *scope) cause() *conf.Statement {
	cause := s.blockedBy
	for _, need := range s.needs {
		if cause == nil {
			cause = need.cause()
		}
	}
	return cause
}

// ledger records which statements the conversion has read, and what it has to report.
type ledger struct {
	entries report.Builder
	// read has the scope of each statement that was read. Its block is not read until each of its statements is.
	read map[*conf.Statement]*scope
}

var plainKeyword = regexp.MustCompile(`^[\w@${}.:/-]{1,64}$`)

// add reports a statement, or with nil the whole configuration. It prints no argument except the name of a block.
func (l *ledger) add(severity report.Severity, s *conf.Statement, do, what string, args ...any) {
	e := report.Entry{Severity: severity, What: fmt.Sprintf(what, args...), Do: do}
	if s != nil {
		e.File, e.Line = s.File, s.Line
	}
	if s != nil && !s.Sensitive && plainKeyword.MatchString(s.Keyword) {
		e.Element = s.Keyword
		if slices.Contains(namedBlocks, s.Keyword) {
			e.ID = strings.Join(s.Args, " ")
		}
	}
	l.entries.Add(e)
}

var namedBlocks = strings.Fields("vrrp_instance vrrp_sync_group vrrp_script vrrp_track_process track_file vrrp_track_file virtual_server real_server")

// drop reports a statement, and keeps the groups that need its scope Offline.
func (l *ledger) drop(in *scope, severity report.Severity, s *conf.Statement, do, what string, args ...any) {
	l.add(severity, s, do, what, args...)
	in.blockedBy = cmp.Or(in.blockedBy, s)
}

func (l *ledger) invalid(s *conf.Statement, want string) {
	l.drop(l.read[s], report.Todo, s, "correct it and import again", "the value must be %s", want)
}

// all marks and returns the statements of a block that have one of the keywords.
func (l *ledger) all(parent *conf.Statement, keywords ...string) []*conf.Statement {
	var found []*conf.Statement
	for _, s := range parent.Block {
		if slices.Contains(keywords, s.Keyword) {
			l.read[s] = l.read[parent]
			found = append(found, s)
		}
	}
	return found
}

// items marks and returns the entries of the lists with a keyword.
func (l *ledger) items(parent *conf.Statement, keyword string) []*conf.Statement {
	var found []*conf.Statement
	for _, list := range l.all(parent, keyword) {
		if len(list.Args) > 0 {
			l.invalid(list, "a list in braces")
		}
		for _, s := range list.Block {
			l.read[s] = l.read[parent]
		}
		found = append(found, list.Block...)
	}
	return found
}

// one marks and returns a setting with at most so many arguments, or nil. The keywords are synonyms. As in keepalived, the
// last occurrence counts, but the first for a notify script.
func (l *ledger) one(parent *conf.Statement, arguments int, keywords ...string) *conf.Statement {
	found := l.all(parent, keywords...)
	if len(found) == 0 {
		return nil
	}
	if !strings.HasPrefix(keywords[0], "notify") {
		slices.Reverse(found)
	}
	for _, s := range found[1:] {
		l.add(report.Note, s, "", "line %d overrides this setting", found[0].Line)
	}
	if len(found[0].Args) > arguments {
		l.drop(l.read[parent], report.Todo, found[0], "put each setting on its own line, and import again", "the words after the value are ignored")
	}
	return found[0]
}

// anyNumber is the argument count of a setting whose reader checks the arguments.
const anyNumber = 1 << 10

func (l *ledger) flag(parent *conf.Statement, keyword string) bool {
	return l.one(parent, 0, keyword) != nil
}

func (l *ledger) word(parent *conf.Statement, keywords ...string) string {
	s := l.one(parent, 1, keywords...)
	if s == nil {
		return ""
	}
	if len(s.Args) == 0 {
		l.invalid(s, "given")
	}
	return argument(s, 0)
}

func argument(s *conf.Statement, i int) string {
	if i >= len(s.Args) {
		return ""
	}
	return s.Args[i]
}

func (l *ledger) number(parent *conf.Statement, keyword string, low, high, fallback int) int {
	s := l.one(parent, 1, keyword)
	if s == nil {
		return fallback
	}
	n, err := strconv.Atoi(argument(s, 0))
	if err != nil || n < low || n > high {
		l.invalid(s, fmt.Sprintf("a number from %d to %d", low, high))
		return fallback
	}
	return n
}

var decimal = regexp.MustCompile(`^\d*\.?\d*$`)

// seconds reads a time, to the millisecond. Zero selects the fallback, as it does in keepalived.
func (l *ledger) seconds(parent *conf.Statement, fallback time.Duration, keywords ...string) time.Duration {
	s := l.one(parent, 1, keywords...)
	if s == nil {
		return fallback
	}
	d, err := time.ParseDuration(argument(s, 0) + "s")
	if err != nil || !decimal.MatchString(argument(s, 0)) || d > 24*time.Hour {
		l.invalid(s, "a number of seconds, at most 86400")
		return fallback
	}
	if d > 0 {
		d = max(d, time.Millisecond) // rounding to zero would select the fallback
	}
	return cmp.Or(d.Round(time.Millisecond), fallback)
}

// minInterval is the shortest time between two checks.
const minInterval = 10 * time.Millisecond

// interval reads the time between two checks.
func (l *ledger) interval(parent *conf.Statement, fallback time.Duration, keyword string) time.Duration {
	d := l.seconds(parent, fallback, keyword)
	if d < minInterval {
		l.add(report.Changed, parent, "", "%s was raised from %s to the minimum of %s", keyword, d, minInterval)
	}
	return max(d, minInterval)
}

// reportUnread reports each statement below a parent that the conversion has not read. An entry covers the statement's block.
func (l *ledger) reportUnread(parent *conf.Statement) {
	for _, s := range parent.Block {
		if l.read[s] != nil {
			l.reportUnread(s)
			continue
		}
		switch v := verdictOn(parent.Keyword, s.Keyword); {
		case v.blocks:
			l.drop(l.read[parent], v.severity, s, v.do, "%s", v.what)
		default:
			l.add(v.severity, s, v.do, "%s", v.what)
		}
	}
}

// skip marks a statement and its whole block. The caller reports it, or has imported an equal one.
func (l *ledger) skip(s *conf.Statement, in *scope) {
	l.read[s] = in
	for _, child := range s.Block {
		l.skip(child, in)
	}
}
