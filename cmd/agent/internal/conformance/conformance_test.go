package conformance

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
)

// run tests a driver, and requires that nothing of it is left.
func run(t *testing.T, o Options) (string, error) {
	t.Helper()
	var report strings.Builder
	o.CgroupRoot, o.Report = cgrouptest.Root(t), &report
	err := Run(t.Context(), o)
	if left, _ := filepath.Glob(o.CgroupRoot + "/quorate-driver-test-*"); len(left) > 0 {
		t.Errorf("the test left %v", left)
	}
	return report.String(), err
}

func TestExample(t *testing.T) {
	t.Parallel()
	path, err := filepath.Abs("../../../../config/drivers/directory-watcher")
	if err != nil {
		t.Fatal(err)
	}
	parameters := map[string]string{"directory": filepath.Join(t.TempDir(), "drop 'folder'"), "command": "/bin/true"}
	if report, err := run(t, Options{Path: path, Parameters: parameters, Timeout: time.Minute}); err != nil || strings.Count(report, "ok  ") != 11 {
		t.Errorf("%v\n%s", err, report)
	}
}

// flag is a correct driver whose resource is a file. A case is put in front of its own.
const flag = `#!/bin/sh
F=$0.flag
case $1 in
%s
describe) printf 'protocol 1\ncontained no\nok\n' >&3 ;;
validate) echo ok >&3 ;;
online) : >"$F"; echo ok >&3 ;;
offline|terminate) rm -f "$F"; echo ok >&3 ;;
looksAlive|isAlive) if [ -e "$F" ]; then echo ok; else echo stopped; fi >&3 ;;
*) echo failed >&3 ;;
esac
`

func TestFaults(t *testing.T) {
	const contained = `describe) printf 'protocol 1\ncontained yes\nok\n' >&3 ;; `
	for name, tc := range map[string]struct{ fault, want string }{
		"none":             {"", ""},
		"newer protocol":   {`describe) echo protocol 2 >&3 ;;`, `speaks protocol "2"`},
		"hangs":            {`describe) sleep 1000 ;;`, "describe: it did not finish within 200ms"},
		"nonsense":         {`validate) echo lorem ipsum >&3 ;;`, `"lorem ipsum" is not a reply to validate`},
		"wrong descriptor": {`validate) echo ok ;;`, "without writing a result, such as ok, to file descriptor 3"},
		"ok but exit 1":    {`validate) echo ok >&3; exit 1 ;;`, "replied ok, but ended with exit status 1"},
		"floods its reply": {`online) yes progress >&3 ;;`, "more than 100000 lines"},
		"floods its log":   {`validate) yes ;;`, "printed more than 4 MiB"},
		"escapes":          {`validate) printf 'ok \033[2J\n' >&3 ;;`, "control characters"},
		"children":         {`validate) setsid sleep 1000 & echo ok >&3 ;;`, "validate left the processes"},
		"always healthy":   {`isAlive) echo ok >&3 ;;`, "isAlive replied ok (no message), but must reply stopped"},
		"accepts anything": {`no*) echo ok >&3 ;;`, "noSuchAction replied ok"},
		"stop twice":       {`offline) echo failed not running >&3 ;;`, "offline replied failed (not running), but must reply ok"},
		"does not start":   {`online) echo ok >&3 ;;`, "isAlive replied stopped (no message), but must reply ok"},
		"does not stop":    {`offline) echo ok >&3 ;;`, "isAlive replied ok"},
		"stops too early":  {`online) : >"$F"; sleep 1000 & echo ok >&3 ;;`, "offline replied ok while the processes"},
		"not contained":    {contained, "online left no process running"},
		"survives a kill":  {`terminate) echo ok >&3 ;;`, "isAlive replied ok"},
	} {
		t.Run(name, func(t *testing.T) {
			if strings.HasPrefix(name, "floods") && os.Getenv("QUORATE_TEST_FULL") == "" {
				t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
			}
			t.Parallel()
			o := Options{Path: filepath.Join(t.TempDir(), "flag"), Timeout: time.Minute}
			if name == "hangs" {
				o.Timeout = 200 * time.Millisecond
			}
			if err := os.WriteFile(o.Path, []byte(strings.Replace(flag, "%s", tc.fault, 1)), 0o755); err != nil {
				t.Fatal(err)
			}
			report, err := run(t, o)
			if failed := err != nil; failed != (tc.want != "") || failed && (!strings.Contains(err.Error(), tc.want) || !strings.Contains(report, "FAIL")) {
				t.Errorf("got %v, want %q\n%s", err, tc.want, report)
			}
		})
	}
}
