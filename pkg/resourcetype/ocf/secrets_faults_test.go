package ocf

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// needsPassword is an agent that fails without its secret parameter. Its monitor prints the file SCRIPT.say once.
const needsPassword = `
[ "$OCF_RESKEY_state" = hunter2-swordfish ] || { touch "$0.without"; exit 1; }
case $1 in
start) touch "$0.running";;
stop) rm -f "$0.running";;
monitor) [ -e "$0.say" ] && cat "$0.say" && rm "$0.say"; [ -e "$0.running" ] || exit 7;;
esac
exit 0
`

// startedWithPassword returns the type that started the instance, and the path of its agent.
func startedWithPassword(t *testing.T) (typ *Type, inst *resourcetype.Instance, script string) {
	t.Helper()
	typ = ours(t, map[string]string{"db": needsPassword})
	inst = withSecret(t, instance(t, "test", "db"), "state", "hunter2-swordfish")
	must(t, typ.Online(t.Context(), inst))
	inst.Variables = nil
	t.Cleanup(func() { _ = typ.Terminate(context.Background(), inst) })
	return typ, inst, filepath.Join(typ.root, "resource.d", "test", "db")
}

func emptyRunDir(t *testing.T, inst *resourcetype.Instance) {
	t.Helper()
	must(t, os.Rename(inst.RunDir, filepath.Join(t.TempDir(), "deleted")))
	must(t, os.MkdirAll(inst.RunDir, 0o700))
}

func waitUntil(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(15 * time.Second); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// TestSecretsSurviveAnEmptiedRunDirectory: each Type stands for a process, such as the next agent or a separate monitor.
func TestSecretsSurviveAnEmptiedRunDirectory(t *testing.T) {
	t.Parallel()
	first, inst, script := startedWithPassword(t)
	emptyRunDir(t, inst)
	must(t, first.IsAlive(t.Context(), inst))

	moved := *inst // the first process does not know this directory, so only the second can restore it
	moved.RunDir = t.TempDir()
	must(t, os.CopyFS(moved.RunDir, os.DirFS(inst.RunDir)))
	second := &Type{root: first.root}
	must(t, second.Adopt(t.Context(), &moved))
	emptyRunDir(t, &moved)
	must(t, second.Offline(t.Context(), &moved))
	if exists(script+".without") || exists(script+".running") {
		t.Error("an action ran without the password")
	}
	nowhere(t, &moved, "hunter2")
}

// TestSecretsAreRestoredForTheGuardian: no health check runs between the deletion and the stop by another process.
func TestSecretsAreRestoredForTheGuardian(t *testing.T) {
	t.Parallel()
	typ, inst, script := startedWithPassword(t)
	emptyRunDir(t, inst)
	waitUntil(t, "the secret is restored", func() bool { return exists(filepath.Join(inst.RunDir, "ocf", inst.Resource.UID, "secrets", "state")) })
	must(t, (&Type{root: typ.root}).Terminate(t.Context(), inst))
	if exists(script + ".running") {
		t.Error("the service still runs")
	}
}

func TestNoActionRunsWithLostSecrets(t *testing.T) {
	t.Parallel()
	typ, inst, script := startedWithPassword(t)
	lost, other := *inst, &Type{root: typ.root}
	lost.RunDir = t.TempDir()
	for _, err := range []error{other.IsAlive(t.Context(), &lost), other.Terminate(t.Context(), &lost)} {
		if err == nil || !strings.Contains(err.Error(), "secret parameter state") {
			t.Errorf("the action returned %v", err)
		}
	}
	if exists(script + ".without") {
		t.Error("an action ran without the password")
	}
}

// TestSplitSecretIsNotPublished: a buffered writer flushes in the middle of the secret, and the output is published in between.
func TestSplitSecretIsNotPublished(t *testing.T) {
	t.Parallel()
	typ, inst, script := startedWithPassword(t)
	for _, text := range []string{"first\nlogin with hunter2-", "swordfish failed\nkilled at hunter2"} {
		must(t, os.WriteFile(script+".say", []byte(text), 0o600))
		must(t, typ.IsAlive(t.Context(), inst))
	}
	must(t, typ.Offline(t.Context(), inst))
	if log, err := os.ReadFile(outlog.Path(inst)); string(log) != "first\nlogin with *** failed\n" {
		t.Errorf("the log is %q, %v", log, err)
	}
}

func spaceUsed(dir string) (used int64) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		var stat unix.Stat_t
		if unix.Stat(path, &stat) == nil {
			used += stat.Blocks * 512
		}
		return nil
	})
	return used
}

// TestFloodWithSecretsIsBounded: a daemon floods while no health check runs.
func TestFloodWithSecretsIsBounded(t *testing.T) {
	t.Parallel()
	typ := ours(t, map[string]string{"flood": `case $1 in
start) (until [ -e "$0.go" ]; do sleep 0.02; done; yes "$OCF_RESKEY_state" | head -c 20000000; touch "$0.done"; exec sleep 1000) & ;;
monitor) exit 7;;
esac; exit 0`})
	script := filepath.Join(typ.root, "resource.d", "test", "flood")
	inst := withSecret(t, instance(t, "test", "flood"), "state", strings.Repeat("hunter2", 100))
	must(t, typ.Online(t.Context(), inst))
	t.Cleanup(func() { _ = typ.Terminate(context.Background(), inst) })
	must(t, os.WriteFile(script+".go", nil, 0o600))
	waitUntil(t, "the daemon has printed", func() bool { return exists(script + ".done") })

	limiter := outlog.NewLimiter(inst.RunDir, func(string, string) bool { return false }, logr.Discard())
	go limiter.Run(t.Context())
	waitUntil(t, "the output is cut", func() bool { return spaceUsed(inst.RunDir) < outlog.Max })
	if got := limiter.Flooding(); len(got) != 1 || got[0] != "demo/app" {
		t.Errorf("flooding: %v", got)
	}
	must(t, typ.LooksAlive(t.Context(), inst))
	if log, err := os.ReadFile(outlog.Path(inst)); len(log) == 0 || strings.ReplaceAll(string(log), "***\n", "") != "" {
		t.Errorf("the log is %.100q, %v", log, err)
	}
}
