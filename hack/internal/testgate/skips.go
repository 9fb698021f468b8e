package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
)

// skipRule matches the text "package test: message" of a skip that is expected.
type skipRule struct {
	pattern *regexp.Regexp
	// listed skips appear in the summary, because no other suite runs those tests on this machine.
	listed bool
}

type skipRules []skipRule

// loadSkipRules reads lines of the form "KIND REGEXP". hack/test-skips.txt explains the kinds.
func loadSkipRules(file string, full, partial bool) (skipRules, error) {
	kinds := map[string]bool{"always": true, "listed": true, "short": !full, "partial": partial}
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var rules skipRules
	for i, line := range strings.Split(string(content), "\n") {
		when, pattern, found := strings.Cut(strings.TrimSpace(line), " ")
		if when == "" || when[0] == '#' {
			continue
		}
		applies, known := kinds[when]
		if !found || !known {
			return nil, fmt.Errorf("%s:%d: write always, listed, short or partial, and then a regular expression", file, i+1)
		}
		rule, err := regexp.Compile(strings.TrimSpace(pattern))
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		if applies {
			rules = append(rules, skipRule{pattern: rule, listed: when == "listed" || when == "partial"})
		}
	}
	return rules, nil
}

// judge returns the result of a skip with this message. The first rule that matches decides.
func (s skipRules) judge(r result, message string) result {
	for _, rule := range s {
		if !rule.pattern.MatchString(r.String() + ": " + message) {
			continue
		}
		r.Outcome = skipped
		if rule.listed {
			r.Reason = message
		}
		return r
	}
	r.Outcome = failed
	r.Reason = "unexpected skip: " + message
	return r
}

var skipLine = regexp.MustCompile(`(?m)^SKIP: (.*)$`)

// wholeSkip returns the reason for which a TestMain or a check has skipped all its work, or "".
func wholeSkip(output string) string {
	if match := skipLine.FindStringSubmatch(output); match != nil {
		return match[1]
	}
	return ""
}

var logLine = regexp.MustCompile(`(?m)^\s+\S+\.go:\d+: (.*)$`)

// lastMessage returns the first line of the last message that a test logged, which for a skip is its reason.
func lastMessage(output string) string {
	all := logLine.FindAllStringSubmatch(output, -1)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1][1]
}
