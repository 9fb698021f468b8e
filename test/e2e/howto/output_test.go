package howto

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/test/e2e/tutorial"
)

var outputBlock = regexp.MustCompile("(?s)^ *```\n\n *```text\n(.*?)```")

// outputOf returns the output that a page shows for the last command of a block: the text block that follows directly.
func outputOf(page string, step tutorial.Step) string {
	end := step.Line + strings.Count(step.Command, "\n")
	lines := strings.SplitN(page, "\n", end+1)
	if block := outputBlock.FindStringSubmatch(lines[len(lines)-1]); block != nil {
		return block[1]
	}
	return ""
}

func TestShown(t *testing.T) {
	page := "```sh\na\nb \\\n  c\n```\n\n```text\nout\n```\n```sh\nd\n```\n\nA file:\n\n```text\nother\n```\n"
	got := map[string]string{}
	for _, step := range tutorial.Steps(page) {
		got[step.Command] = outputOf(page, step)
	}
	if diff := cmp.Diff(map[string]string{"a": "", "b \\\n  c": "out\n", "d": ""}, got); diff != "" {
		t.Error(diff)
	}
}
