package keepalived

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/resourcetype/probing"
)

// TestChecksRun runs the generated health checks with the real shell and tools.
func TestChecksRun(t *testing.T) {
	need.Test(t, need.Programs("pgrep"))
	dir := t.TempDir()
	for name, content := range map[string]string{"zero": "0\n", "one": " 1\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	unique := "600." + strconv.Itoa(os.Getpid())
	sleeper := exec.CommandContext(t.Context(), "sleep", unique)
	if err := sleeper.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = sleeper.Wait() })

	script := func(settings string) string { return tracking("interval 0.01;timeout 30;"+settings, "") }
	// The command succeeds on its third run.
	third := func(file string) string {
		return `script "sh -c 'echo >>` + file + ` && test $(wc -l <` + file + `) = 3'";`
	}
	file := func(name string) string {
		return lines("track_file s {;file "+filepath.Join(dir, name)+";weight 0;}") + vrrp("V", 80, "track_file { s }")
	}
	process := func(settings string) string {
		return lines("vrrp_track_process s {;"+settings+";}") + vrrp("V", 80, "track_process { s }")
	}
	for text, healthy := range map[string]bool{
		script(third("a") + "fall 3"):                                   true,
		script(third("b") + "fall 2"):                                   false,
		script("weight 0 reverse;fall 2"):                               false,
		script("script false;weight 0 reverse"):                         true,
		script(`script "test '$(x) *' = '$(x) *'";fall 2`):              true,
		script(`script "sleep 60";timeout 0.01;fall 2`):                 false,
		script(`script "</dev/null"`):                                   true,
		script(`script "</no/such/file"`):                               false,
		script(`script "pgrep -f ` + unique + `";fall 2`):               true,
		script(`script "pgrep -f dead` + unique + `";fall 2`):           false,
		script(`script "pgrep -f dead` + unique + `";weight 0 reverse`): true,
		file("zero"):                       true,
		file("missing"):                    true,
		file("one"):                        false,
		process("process sleep"):           true,
		process("process sleep " + unique): true,
		process("process sleep " + unique + ";quorum 2"):                false,
		process("process sleep " + unique + ";quorum_max 0"):            false,
		process("process sleep " + unique[:5] + ";param_match initial"): true,
		process("process no-such-name"):                                 false,
	} {
		r, err := tryImport(true, text, text)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(r.Resources, func(r *v1alpha1.Resource) bool { return r.Name == "v-s" })
		if i < 0 {
			t.Fatalf("no check was made of\n%s", text)
		}
		health := r.Resources[i].Spec.GenericApplication.Health
		if err := runChecks(t.Context(), dir, health); (err == nil) != healthy {
			t.Errorf("%s: %v; want healthy = %t", text, err, healthy)
		}
	}
}

// runChecks runs a probe until it passes, or has reached its threshold.
func runChecks(ctx context.Context, dir string, health *v1alpha1.Health) (err error) {
	run := func(ctx context.Context, e *v1alpha1.ExecProbe) error {
		check := exec.CommandContext(ctx, e.Command[0], e.Command[1:]...)
		check.Dir = dir
		return check.Run()
	}
	for range max(1, health.FailureThreshold) {
		if err = probing.Run(ctx, health.IsAlive, probing.Host, run); err == nil {
			break
		}
	}
	return err
}

func TestPastedValues(t *testing.T) {
	for setting, want := range map[string]string{
		"unicast_src_ip 10.20.0.91/24":     "address: 10.20.0.91\n",
		"notify_master “/bin/role master”": "replace them with straight quotes",
	} {
		r, err := tryImport(false, vrrp("V", 80, setting))
		if err != nil {
			t.Fatal(err)
		}
		if got := linted(t, r); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in\n%s", setting, want, got)
		}
	}
}
