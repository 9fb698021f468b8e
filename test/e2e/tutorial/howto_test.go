package tutorial

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/lab"
)

const recipesLab = "recipes"

// prelude gives the session what the page assumes, and helpers for the checks. ssh runs a command on a lab host; after a
// reboot it returns when the host is back, as a reader would wait for it.
const prelude = `set -o pipefail
lab() { quorate-lab --name ` + recipesLab + ` "$@"; }
eventually() { for _ in $(seq 240); do eval "$1" && return; sleep 0.5; done; return 1; }
ssh() {
  case $2 in
    *' && systemctl reboot') lab exec "$1" -- sh -c "${2% && systemctl reboot}" && lab host reboot "$1" ;;
    *) lab exec "$1" -- sh -c "$2" ;;
  esac
}
visits() { lab exec client -- curl -sS --max-time 2 http://10.77.2.101/ | grep -oP '"count":\K\d+'; }
is() { [ "$(kubectl get $1 -o jsonpath="{$2}")" = "$3" ]; }
lab up --systemd --manifests config/samples/demo &&
  export KUBECONFIG=$(lab kubeconfig) &&
  kubectl wait rg --all -n demo --for=condition=Online --timeout=2m &&
  count=$(visits)`

// dataKept holds when the shop answers, and has not forgotten a visit.
const dataKept = `eventually 'now=$(visits)' && [ "$now" -gt "$count" ] && count=$now`

// recipe is what the test adds to a section of the page.
type recipe struct {
	section string
	// before brings about the situation that the recipe starts from.
	before string
	// outcome has to succeed after the last command.
	outcome string
}

var recipes = []recipe{
	{
		section: "Replace a host",
		before:  `old=$(kubectl get qnode node-b -o jsonpath='{.metadata.uid}')`,
		outcome: `! is 'qnode node-b' .metadata.uid "$old" && eventually "is 'rg news -n demo' .status.owner node-b" && ` + dataKept,
	},
	{section: "Add a shared disk", outcome: `ssh node-a 'mountpoint /srv/quorate/archive' && ` + dataKept},
	{
		section: "Change the quorum",
		outcome: `eventually "is 'qq demo' '.status.votes[*].current' '1 1 0'" &&
			eventually "is 'qq demo' .status.witness.votes true" && ` + dataKept,
	},
	{
		section: "Recover from a power failure of all hosts",
		before: `for h in a b c; do lab host kill node-$h; done; for h in a b c; do lab host start node-$h; done &&
			eventually 'kubectl get qnode | grep -qv -e Up -e NAME || visits'`,
		outcome: dataKept,
	},
	{
		section: "Remove Quorate",
		outcome: `[ -z "$(kubectl get quorate -A -o name)" ] && ! visits && (for h in a b c; do
			ssh node-$h '! pgrep -a quorate-agent && ! pgrep -a quorate-visits && ! grep /srv/quorate /proc/mounts &&
				! ip -o addr | grep 10.77.2.10[12] && ! nft list tables | grep quorate && ! test -e /usr/bin/quorate-agent' || exit; done)`,
	},
}

// TestRecipes types the recipes of docs/how-to.md in order, on stock Debian hosts, and checks the outcome of each.
func TestRecipes(t *testing.T) {
	const page = "docs/how-to.md"
	steps := stepsOf(t, page)
	for _, step := range steps {
		if !slices.ContainsFunc(recipes, func(r recipe) bool { return r.section == step.Section }) {
			t.Fatalf("%s:%d: section %q has commands, but no entry in recipes", page, step.Line, step.Section)
		}
	}
	s := startRecipesLab(t)
	for _, r := range recipes {
		own := slices.DeleteFunc(slices.Clone(steps), func(step Step) bool { return step.Section != r.section })
		if len(own) == 0 {
			t.Fatalf("%s has no commands in section %q", page, r.section)
		}
		added := func(command string) Step { return Step{Section: r.section, Command: command} }
		all := slices.Concat([]Step{added(r.before)}, own, []Step{added(r.outcome)})
		for _, step := range all {
			if step.Line != 0 && strings.HasPrefix(step.Command, "for ") {
				step.Command = "(set -e\n" + step.Command + "\n)" // every command of a loop has to succeed
			}
			if step.Command != "" {
				mustType(t, s, page, step)
			}
		}
	}
}

func startRecipesLab(t *testing.T) *Shell {
	t.Helper()
	bin := filepath.Join(checkout(t), "bin")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 10*time.Minute)
	t.Cleanup(cancel)
	s, err := NewShell(ctx, checkout(t), fmt.Sprintf("PATH=%s:%s/controlplane:%s", bin, bin, os.Getenv("PATH")))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			out, _, _ := s.Run("kubectl quorate status; kubectl get quorate -A")
			t.Log(out)
		}
		_ = s.End() // the lab is taken down below either way
		if l, err := lab.Attach(context.WithoutCancel(ctx), recipesLab); err == nil {
			if err := l.Down(context.WithoutCancel(ctx)); err != nil {
				t.Error(err)
			}
		}
	})
	mustType(t, s, "set-up", Step{Command: prelude})
	return s
}
