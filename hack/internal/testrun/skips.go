package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// skipRule matches the text "package test: message" of a skip that is expected.
type skipRule struct {
	kind    string
	pattern *regexp.Regexp
}

type skipRules []skipRule

// loadSkipRules reads lines of the form "KIND REGEXP". hack/test-skips.txt explains the kinds.
func loadSkipRules(file string) (skipRules, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var rules skipRules
	for i, line := range strings.Split(string(content), "\n") {
		kind, pattern, found := strings.Cut(strings.TrimSpace(line), " ")
		if kind == "" || kind[0] == '#' {
			continue
		}
		if !found || !slices.Contains([]string{"always", "listed", "short", "partial"}, kind) {
			return nil, fmt.Errorf("%s:%d: write always, listed, short or partial, and then a regular expression", file, i+1)
		}
		rule, err := regexp.Compile(strings.TrimSpace(pattern))
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		if kind != "partial" || os.Getenv("QUORATE_TEST_PARTIAL") != "" {
			rules = append(rules, skipRule{kind: kind, pattern: rule})
		}
	}
	return rules, nil
}

// judge turns an unexpected skip into a failure. An expected skip keeps its reason if the summary has to list it.
func (s skipRules) judge(r result, short bool) result {
	if r.Outcome != skipped {
		return r
	}
	for _, rule := range s {
		if rule.kind == "short" && !short || !rule.pattern.MatchString(r.Package+" "+r.Test+": "+r.Reason) {
			continue
		}
		if rule.kind == "always" || rule.kind == "short" {
			r.Reason = ""
		}
		return r
	}
	r.Outcome = failed
	r.Reason = "unexpected skip: " + r.Reason
	return r
}
