package releasetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

const root = "../../.."

// fakeTable has a test without a set-up, a lab test, and a check.
const fakeTable = `budget short 1
budget gate-1 1
short  | lab | a | | a | | go_test
gate-1 | lab | b | build | test/e2e/b | | QUORATE_LAPS=${LAPS:-3} go_test
gate-1 | lab | c | @scripts | | | printf c >>~/ran
`

// fakeTest is a test file. Each of its tests logs its letter, and runs the script in $DURING_ and that letter.
const fakeTest = `package test

import (
	"os/exec"
	"testing"
)

func run(t *testing.T, letter string) {
	out, err := exec.Command("bash", "-c", "printf "+letter+" >>~/ran; eval \"$DURING_"+letter+"\"").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
`

// checkout is a git repository with the real Makefile and scripts, fake tests, and no tags.
type checkout struct {
	t   *testing.T
	dir string
	env []string
}

func newCheckout(t *testing.T) checkout {
	t.Helper()
	need.Test(t, need.Programs("bash", "make", "git", "awk"))
	source, err := filepath.Abs(root)
	must(t, err)
	home := t.TempDir()
	c := checkout{t: t, dir: t.TempDir()}
	c.env = []string{"SOURCE=" + source, "HOME=" + home, "PATH=" + c.dir + "/fakes:" + os.Getenv("PATH")}
	c.env = append(c.env, "QUORATE_NO_SUDO=1", "GOPROXY=off", "GOCACHE="+strings.TrimSpace(output(t, "go", "env", "GOCACHE")))
	c.run(`go telemetry off # its background process would write to HOME after the test
		git init -q; git config user.name test; git config user.email test@example.com
		to=$PWD; cd "$SOURCE"
		cp --parents Makefile .gitignore hack/*.{sh,mk,awk,txt} hack/internal/testrun/*.go "$to"
		rm -f "$to"/hack/internal/testrun/*_test.go`)
	c.write("go.mod", "module github.com/quorate/quorate\n\ngo 1.27.0\n")
	c.write("pkg/version/VERSION", "v1.3.0-dev\n")
	c.write("hack/tests.txt", fakeTable)
	c.write("a/a_test.go", fakeTest+`func TestA(t *testing.T) { run(t, "a") }`)
	c.write("test/e2e/b/b_test.go", fakeTest+`func TestB(t *testing.T) { run(t, "b") }`)
	for _, script := range []string{"setup", "preflight", "build"} {
		c.write("hack/"+script+".sh", "#!/bin/sh\n")
	}
	c.commit()
	return c
}

func (c checkout) write(name, content string) {
	c.t.Helper()
	path := filepath.Join(c.dir, name)
	must(c.t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(c.t, os.WriteFile(path, []byte(content), 0o755))
}

func (c checkout) commit() {
	c.t.Helper()
	c.run("git add -A; git commit -q --allow-empty -m change")
}

func (c checkout) try(script string) (string, error) {
	cmd := exec.CommandContext(c.t.Context(), "bash", "-ec", script)
	cmd.Dir = c.dir
	cmd.Env = c.env
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// run returns the output of a script, which must succeed and print each wanted text.
func (c checkout) run(script string, wanted ...string) string {
	c.t.Helper()
	out, err := c.try(script)
	if err != nil {
		c.t.Fatalf("%s: %v:\n%s", script, err, out)
	}
	for _, want := range wanted {
		if !strings.Contains(out, want) {
			c.t.Errorf("%s: want %q in:\n%s", script, want, out)
		}
	}
	return out
}

func (c checkout) fails(script, want string) {
	c.t.Helper()
	if out, err := c.try(script); err == nil || !strings.Contains(out, want) {
		c.t.Errorf("%s: want a failure with %q, got %v:\n%s", script, want, err, out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	must(t, err)
	return string(content)
}

func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	must(t, err)
	return string(out)
}
