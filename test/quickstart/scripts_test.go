package quickstart

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
)

// shell runs a script at the top of the checkout, with an empty tool cache.
func shell(t *testing.T, script string) string {
	t.Helper()
	need.Test(t, need.Programs("bash", "make", "awk"))
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
	cmd.Dir = "../.."
	cmd.Env = append(os.Environ(), "QUORATE_TOOL_CACHE="+t.TempDir(), "MAKEFLAGS=", "MAKELEVEL=")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	return string(out)
}

// TestTable: the runner accepts the table, each row has a name of its own, and the make targets that the rows need exist.
func TestTable(t *testing.T) {
	out := shell(t, `export QUORATE_RESULTS=$QUORATE_TOOL_CACHE
		go build -buildvcs=false -o "$QUORATE_TOOL_CACHE/testrun" ./hack/internal/testrun
		needs=$("$QUORATE_TOOL_CACHE/testrun" needs gate search)
		make -n ${needs%%$'\n'*} >/dev/null
		awk -F ' [|] *' '/^[a-z].* [|]/ { split($3, names, " "); print names[1] }' hack/tests.txt | sort | uniq -d`)
	if out != "" {
		t.Errorf("several rows of hack/tests.txt begin with these names:\n%s", out)
	}
}

func TestFrozenMakeTargets(t *testing.T) {
	help := shell(t, "make help")
	if !strings.HasPrefix(help, "Start here\n  demo ") {
		t.Errorf("make help must begin with the demo:\n%s", help)
	}
	var targets []string
	for line := range strings.Lines(shell(t, "make help-all")) {
		if strings.HasPrefix(line, "  ") {
			targets = append(targets, strings.Fields(line)[0])
		}
	}
	write := func() ([]byte, error) { return []byte(strings.Join(targets, "\n") + "\n"), nil }
	frozen.Each(t, "cli/make-targets.list", write, func(t *testing.T, s frozen.Sample) {
		for target := range strings.FieldsSeq(string(s.Bytes)) {
			if !slices.Contains(targets, target) {
				t.Errorf("make help-all lacks the released target %s", target)
			}
		}
	})
}

// TestFindProgram offers programs in directories that are named for their version.
func TestFindProgram(t *testing.T) {
	got := shell(t, `. hack/env.sh; . hack/packaged.sh; cd "$TOOL_CACHE"
		program_version() { basename "$(dirname "$2")"; }
		for version in 1.35.2 1.35.1 1.35.0 1.38.0 1.4.0; do install -D /bin/sh $version/tool; PATH=$PWD/$version:$PATH; done
		echo '#!/bin/sh' >1.35.0/tool
		mv 1.35.1/tool 1.35.1/launcher; ln -s launcher 1.35.1/tool
		program_version tool "$(find_program tool 1.34 1.38)"
		find_program tool 1.36 1.38 || echo none`)
	if got != "1.35.2\nnone\n" {
		t.Errorf("got %q, want the only real program in the first range, and none in the second", got)
	}
}
