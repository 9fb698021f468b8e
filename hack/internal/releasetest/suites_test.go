package releasetest

import "testing"

// ran checks which suites have run since the last call.
func (c checkout) ran(want string) {
	c.t.Helper()
	if got := c.run("cat ~/ran; : >~/ran"); got != want {
		c.t.Errorf("the suites %q ran, want %q", got, want)
	}
}

func TestFullContinuesAfterAFailure(t *testing.T) {
	c := newCheckout(t)
	c.fails("DURING_B=false make test-full", "2 of 3 suites have passed")
	c.ran("abc")
	c.fails("make test-status", "failed      test-b")
	c.run("make test-full", "passed      test-b (failed runs: 1)", "3 passed, 0 failed")
	c.ran("b")
	c.run("make test-full test-status VERBOSE=1")
	c.ran("")
	c.fails("DURING_B=false make test-full AGAIN=1", "(failed runs: 2)")
	c.ran("abc")
	c.fails("make test-status", "2 of 3")

	c.commit()
	c.fails("DURING_B=false hack/test-full.sh test-b", "0 of 1")
	c.ran("b")
	c.run("make test-full")
	c.ran("acb")
}

func TestFullContinuesAfterAnInterruption(t *testing.T) {
	c := newCheckout(t)
	for _, signal := range []string{"TERM", "KILL"} {
		// setsid limits the signal to the processes of this make.
		c.fails("rm -rf .cache; DURING_B='kill -"+signal+" 0' setsid --wait make test-full", "make test-b")
		c.ran("ab")
		c.fails("make test-status", "unfinished  test-b\nnot run     test-c")
		c.run("make test-full")
		c.ran("bc")
	}
}

func TestSettingsHaveTheirOwnResults(t *testing.T) {
	c := newCheckout(t)
	for _, setting := range []string{"RUN=One", "RUN=Two", "INSTALL=helm", "LAPS=1", "QUORATE_UPGRADE_FROM=v1.0.0"} {
		c.run("make test-full "+setting, "with "+setting)
		c.ran("abc")
		c.fails("make test-status "+setting, "0 of 3")
	}
	c.run("RUN=One make test-full")
	c.ran("")
}

func TestChangedFilesHaveTheirOwnResults(t *testing.T) {
	c := newCheckout(t)
	for _, change := range []string{"echo 1 >new", "echo 2 >new", "rm new; echo >>go.mod"} {
		c.run(change + "; make test-full; make test-full")
		c.ran("abc")
	}
	c.fails("git checkout -q .; make test-status", "0 of 3")

	c.fails("DURING_B='touch new' make test-full", "leave the checkout unchanged")
	c.ran("ab")
	c.run("rm new; DURING_B='touch new' hack/test-full.sh test-b test-c", "test-c passed, but that is not recorded")
	c.fails("rm new; make test-status", "1 of 3")
}

func TestSourceArchiveRunsEverySuite(t *testing.T) {
	c := newCheckout(t)
	c.run("rm -rf .git; make test-full; make test-full")
	c.ran("abcabc")
}
