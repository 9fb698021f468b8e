package web

import (
	"strings"
	"testing"
)

func TestNextStepHasCodeAndButtons(t *testing.T) {
	for quoted, want := range map[string]string{
		"`kubectl quorate logs res/web -n a`; to retry now: `kubectl quorate online shop -n a`": "/logs/resources/a/web /actions/online/groups/a/shop",

		"`quorate move shop best -n a`":                                 "/actions/move/groups/a/shop",
		"`kubectl describe res web -n a`":                               "/resources/a/web",
		"`kubectl quorate nlb resume web NODE -n a`, or wait":           "/resources/a/web",
		"fix the checks: `kubectl quorate validate demo`":               "/validation",
		"check the agent: `systemctl status quorate-agent` on the host": "",
		"start quorate-agent on a, b":                                   "",
	} {
		for _, next := range []string{quoted, strings.ReplaceAll(quoted, "`", "")} {
			var links []string
			for _, b := range stepButtons(next) {
				links = append(links, b.Href)
			}
			if got := quoteCommands(next); got != quoted || strings.Join(links, " ") != want {
				t.Errorf("%q: got %q with links %q", next, got, links)
			}
		}
	}
}
