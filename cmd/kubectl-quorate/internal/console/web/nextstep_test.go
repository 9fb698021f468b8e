package web

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/overview"
)

func TestNextStepHasCodeAndButtons(t *testing.T) {
	for template, want := range map[string][2]string{
		"{logs}; {online}": {
			"`kubectl quorate logs res/web -n a`; `kubectl quorate online shop -n a`",
			"/logs/resources/a/web /actions/online/groups/a/shop",
		},
		"{move}":             {"`kubectl quorate move shop best -n a`", "/actions/move/groups/a/shop"},
		"{explain}":          {"`kubectl quorate explain rg/shop -n a`", "/groups/a/shop"},
		"{describeResource}": {"`kubectl describe res web -n a`", "/resources/a/web"},
		"fix: {validate}":    {"fix: `kubectl quorate validate demo`", "/validation"},
		"run [uptime] there": {"run `uptime` there", ""},
		"{detail}":           {"{logs} [x]", ""},
	} {
		step := overview.Step{
			Template: template, Cluster: "demo", Namespace: "a", Group: "shop", Resource: "web", Detail: "{logs} [x]",
		}
		var links []string
		for _, b := range stepButtons(step) {
			links = append(links, b.Href)
		}
		if got := [2]string{stepText(step), strings.Join(links, " ")}; got != want {
			t.Errorf("%q: got %q", template, got)
		}
	}
}
