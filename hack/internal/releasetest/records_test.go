package releasetest

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// ran checks which tests have run since the last call, in any order.
func (c checkout) ran(want string) {
	c.t.Helper()
	letters := strings.Split(c.run("touch ~/ran; cat ~/ran; : >~/ran"), "")
	slices.Sort(letters)
	if got := strings.Join(letters, ""); got != want {
		c.t.Errorf("the tests %q ran, want %q", got, want)
	}
}

func TestFailureNeedsAPassAndAnExplanation(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.fails("DURING_b='echo rows were lost; false' make test-full", "rows were lost")
	c.ran("abc")
	c.fails("make test-status", "2 of the gate's 3 tests")

	c.run("make test-full", "3 passed, 0 failed")
	c.ran("b")
	c.fails("make test-status", "RUN='^TestB$' hack/test.sh b")
	c.fails("make test-explain TEST=TestB", "WHY")
	c.run("make test-explain TEST=TestB WHY='a full disk' test-status", "The gate has passed")

	c.fails("DURING_b=false make test-full AGAIN=1", "1 failed")
	c.ran("abc")
	c.fails("make test-explain TEST=TestB WHY='a full disk' test-status", "2 of the gate's 3 tests")
}

func TestChangeRerunsWhatItCanAffect(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.write("lib/lib.go", "package lib\n")
	c.write("lib/lib_test.go", "package lib\n")
	c.write("product/product.go", "package product\n")
	c.write("cmd/agent/main.go", "package main\nimport _ \"github.com/quorate/quorate/product\"\n")
	c.write("docs/read.md", "")
	c.write("a/more_test.go", `package test
import ("os"; "testing"; _ "github.com/quorate/quorate/lib")
func TestReads(t *testing.T) { os.ReadFile("../docs/read.md"); os.ReadDir("../samples") }`)
	c.run("mkdir bin; echo 1 | tee ~/etcd >~/other; ln -s ~/etcd bin/etcd; make test-full")
	c.ran("abc")

	for _, step := range []struct{ change, want string }{
		{"echo >docs/other.md; echo >>lib/lib_test.go", ""},
		{"echo >>lib/lib.go", "a"},
		{"echo >>docs/read.md", "a"},
		{"mkdir samples; touch samples/new.yaml", "a"},
		{"echo >>product/product.go", "b"},
		{"echo >>hack/stock-host.sh", "b"},
		{"echo 2 >~/etcd", "b"},
		{"ln -sf ~/other bin/etcd", "b"},
		{"mkdir scripts; touch scripts/new.sh", "c"},
		{"echo >>go.mod", "abc"},
	} {
		c.commit()
		affected := c.run(step.change + "; make test-affected SINCE=HEAD")
		for _, letter := range step.want {
			if !strings.Contains(step.change, "~/") && !strings.Contains(affected, "("+string(letter)+")") {
				t.Errorf("after %q, make test-affected lacks %c:\n%s", step.change, letter, affected)
			}
		}
		if step.want == "" && affected != "" {
			t.Errorf("after %q, make test-affected lists:\n%s", step.change, affected)
		}
		c.run("make test-full")
		c.ran(step.want)
	}

	c.commit()
	c.run("git clone -q . ~/clone; make -C ~/clone test-status", "The gate has passed")
}

func TestUpgradedPackageCausesARerun(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.write("fakes/dpkg-query", "#!/bin/sh\ncat ~/packages\n")
	for _, step := range []struct{ packages, want string }{
		{`postgresql\t15.1\n`, "b"},
		{`chromium\t1\npostgresql\t15.1\n`, ""},
		{`chromium\t1\npostgresql\t15.2\n`, "b"},
	} {
		c.run("printf '" + step.packages + "' >~/packages; make test-b")
		c.ran(step.want)
	}
}

func TestHelpersCountByTheirContent(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	const build = `mkdir -p bin/backports ~/tools/{host/var/lib/dpkg,guest,programs}; cd ~/tools
		echo 1 | tee etcd host/var/lib/dpkg/status guest/manifest >programs/psql
		date +%N | tee host/var/log >guest/root.img
		cd "$OLDPWD"; ln -sf ~/tools/{etcd,host,programs} bin; ln -sf ~/tools/guest bin/backports`

	for _, step := range []struct{ change, want string }{
		{build, "b"},
		{"rm -r ~/tools; " + build, ""},
		{"touch -r ~/tools/etcd ~/time; echo 2 >~/tools/etcd; touch -r ~/time ~/tools/etcd", "b"},
		{"echo 2 >~/tools/host/var/lib/dpkg/status", "b"},
		{"echo 2 >~/tools/guest/manifest", "b"},
		{"rm ~/tools/guest/root.img", "b"},
		{"echo 2 >~/tools/programs/psql", "b"},
		{"rm ~/tools/etcd", "b"},
	} {
		t.Log(step.change)
		c.run(step.change + "; make test-b")
		c.ran(step.want)
	}
}

func TestDamagedRecordCausesARerun(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.run("make test")
	const newest = `file=$(ls ~/.cache/quorate/results/*/[0-9]*-* | tail -n 1); `
	for _, damage := range []string{`sed -i s/fail/pass/ $file`, `truncate -s 20 $file`, `: >$file`} {
		c.fails("DURING_a=false make test AGAIN=1; :", "1 failed")
		c.run(newest + damage + "; : >~/ran; make test")
		c.ran("a")
	}
}

func TestSettingsHaveTheirOwnResults(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.run("echo 'lab-helm: ; @:' >>Makefile; sed -i '/^lab-helm: build/d' Makefile")
	for _, setting := range []string{"INSTALL=helm", "LAPS=1", "QUORATE_UPGRADE_FROM=v1.0.0", "GOFLAGS=-short"} {
		c.run("make test-b " + setting)
		c.ran("b")
		c.fails("make test-status "+setting, "0 of the gate's 3 tests")
	}
}

func TestEditDuringARunEarnsNoResult(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.run(`DURING_a='echo >>a_test.go; git checkout -q .' make test`, "are not recorded, because a/a_test.go has changed")
	c.fails("make test-status", "0 of the gate's 3 tests")
}

func TestKilledRunLeavesNoProcessAndNoResult(t *testing.T) {
	t.Parallel()
	need.Test(t, need.Programs("pkill"))
	for _, signal := range []string{"INT", "KILL"} {
		c := newCheckout(t)
		c.run("make test-a test-c; : >~/ran")

		// The test starts a server in a new process group, as envtest does.
		const server = `bash -c "set -m; sleep 300 >/dev/null 2>&1 & echo \$! >>~/pids"`
		// exec keeps the process id from the script to the runner.
		c.fails(`export RUNNER=$$ DURING_b='echo $$ $QUORATE_LAB_OWNER >~/pids; `+server+`; kill -`+signal+` $RUNNER; exec sleep 300'
			exec hack/test.sh gate`, "running 1 of 3 jobs")
		c.run(`for pid in $(cat ~/pids); do
			timeout 60 sh -c "while grep -qs '^State:.[^Z]' /proc/$pid/status; do sleep 0.1; done"
		done`)
		c.ran("b")

		c.fails("make test-status", "2 of the gate's 3 tests")
		c.run("make test-full test-status", "The gate has passed")
		c.ran("b")
	}
}

// A search always ends in the middle of its last jobs, so their failures must count too.
func TestInterruptedJobKeepsItsFailures(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.write("a/a_test.go", fakeTest+`func TestA(t *testing.T) { run(t, "a") }
func TestLost(t *testing.T) { t.Run("rows", func(t *testing.T) { t.Error("rows were lost") }); run(t, "x") }`)

	// The job interrupts the run once the runner has read the failure.
	const interrupt = `until grep -qs "FAIL: TestLost/rows" $JOB/output; do sleep 0.1; done; kill -INT $RUNNER; exec sleep 300`
	c.fails(`export RUNNER=$$ DURING_x='`+interrupt+`'; exec hack/test.sh a`, "the logs are in")

	c.run(`grep -q "rows were lost" bin/test-logs/a-*/output`)
	c.fails("make test-status", "RUN='^TestLost$' hack/test.sh a")
	c.fails("make test-status", "0 of the gate's 4 tests")
}

func TestSearchDrawsNewSeedsAndPrintsTheReplay(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	// The job interrupts the search after five seeds, so that the test does not depend on the machine's speed.
	const job = `echo $SEED >>~/seeds; [ -e ~/ended ] || [ $(wc -l <~/seeds) -lt 5 ] || kill -INT $PPID; [ ! -e ~/bug ]`
	c.write("hack/tests.txt", fakeTable+"search | cpu | seeds | | | | "+job)
	c.fails("make test MINUTES=0.0000001", "Not run yet")
	c.run("make test-full test-seeds; make search STAGES=seeds MINUTES=10; touch ~/ended")
	c.run(`[ $(wc -l <~/seeds) -ge 5 ] && [ -z "$(sort ~/seeds | uniq -d)" ]`)

	out, _ := c.try("touch ~/bug; make test-seeds")
	replay := "RUN='^seeds$' SEED=" + c.run("tail -n 1 ~/seeds") + " hack/test.sh seeds"
	if !strings.Contains(out, replay) {
		t.Errorf("want %q in:\n%s", replay, out)
	}
	c.run("rm ~/bug; " + replay + `; [ -n "$(uniq -d ~/seeds)" ]`)
	c.fails("make test-status", replay)
}

func TestTwoLabsRunAtOnce(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	// Each of the first two jobs can end only while the other runs. No job may start while another runs alone.
	const meet = `[ ! -e ~/alone ]; touch ~/%; timeout 120 sh -c 'until [ -e ~/x ] && [ -e ~/y ]; do sleep 0.1; done'; touch ~/met`
	c.write("hack/tests.txt", fakeTable+
		"short | lab | x | | | | "+strings.ReplaceAll(meet, "%", "x")+"\n"+
		"short | lab | y | | | | "+strings.ReplaceAll(meet, "%", "y")+"\n"+
		"short | lab | third | | | | [ -e ~/met ]\n"+
		"short | cpu | sum | | | | touch ~/sum\n"+
		"short | alone | z | | | | touch ~/alone; sleep 1; rm ~/alone; [ ! -e ~/x ] && [ ! -e ~/sum ]\n")
	c.run("make test", "6 passed, 0 failed")
}

func TestLabsWithKubeletsTakeTurns(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.run("sed -i 's/^lab-helm:.*/lab-helm:/' Makefile")

	// The first job can end only after the third has overtaken the second.
	const kubelets = `mkdir ~/kubelets; timeout 120 sh -c 'until [ -e ~/third ]; do sleep 0.1; done'; rmdir ~/kubelets`
	c.write("hack/tests.txt", fakeTable+
		"short | lab | first | on:helm | | | "+kubelets+"\n"+
		"short | lab | second | lab-helm | | | "+kubelets+"\n"+
		"short | lab | third | | | | touch ~/third\n")
	c.run("make test", "4 passed, 0 failed")
}

func TestTierOverItsBudget(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.run("make test test-budgets", "short      0 of   1 minutes, and 0 jobs without a duration")
	c.fails("sed -i 's/budget short 1/budget short 0/' hack/tests.txt; make test-budgets", "the tier short exceeds its budget")
}

func TestMistakesInTheTable(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	for row, want := range map[string]string{
		"short | cpu | x | | a | + TestRenamed | go_test": "tests.txt:6: TestRenamed matches nothing",
		"short | cpu | x | | a | TestA | go_test":         "tests.txt:6: TestA matches nothing that earlier rows have left",
		"short | cpu | x | | gone | | go_test":            "tests.txt:6: gone matches nothing",
		"short | gpu | x | | a | + | go_test":             `tests.txt:6: there is no bed "gpu"`,
		"long | cpu | x | | a | + | go_test":              "tests.txt:6: the tier long has no budget",
		"short | cpu | x":                                 "tests.txt:6: write seven columns",
	} {
		c.write("hack/tests.txt", fakeTable+row)
		c.fails("make test", want)
	}

	c.write("hack/tests.txt", fakeTable)
	c.fails("make test STAGES=nothing", "there is no tier, name or package nothing")
	c.fails("make test RUN=TestGone", "RUN=TestGone matches none")
	c.fails("make test MINUTES=soon", "MINUTES=soon is not a duration")
	c.fails("echo 'sometimes x' >hack/test-skips.txt; make test", "test-skips.txt:1: write always")
	c.write("new/new_test.go", fakeTest+"func TestNew(t *testing.T) {}")
	c.fails("git checkout -q hack; make test", "no row runs TestNew of new")
	c.ran("")
}
