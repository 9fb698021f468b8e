package ocf

import (
	"cmp"
	"slices"
	"strings"
)

// Conceal replaces the values of secret parameters in an agent's output. Agents log line by line, so each line of a value is
// replaced on its own. If there are secrets, incomplete lines are dropped, because they may hold a part of one.
func Conceal(text string, secrets map[string]string) string {
	if len(secrets) == 0 {
		return text
	}
	text = wholeLines(text)
	var lines []string
	for _, value := range secrets {
		for l := range strings.Lines(value) {
			if l = strings.TrimSpace(l); l != "" {
				lines = append(lines, l)
			}
		}
	}
	// The longest comes first, because one value may contain another.
	slices.SortFunc(lines, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	for _, l := range lines {
		text = strings.ReplaceAll(text, l, "***")
	}
	return text
}

// wholeLines drops an unfinished last line, and the lines with a NUL, which marks discarded output.
func wholeLines(text string) string {
	var whole strings.Builder
	for l := range strings.Lines(text) {
		if strings.HasSuffix(l, "\n") && !strings.Contains(l, "\x00") {
			whole.WriteString(l)
		}
	}
	return whole.String()
}
