package ocf

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// TestValidateAll: Debian's nginx agent rejects its own defaults, and starts with them.
func TestValidateAll(t *testing.T) {
	t.Parallel()
	for code, explains := range map[string]bool{"0": false, "1": false, "3": false, "2": true, "5": true, "6": true} {
		typ := ours(t, map[string]string{"picky": `case $1 in validate-all) echo "ocf-exit-reason:level $OCF_CHECK_LEVEL"; exit ` + code + `;;
start) touch "$OCF_RESKEY_state" || exit 1;; monitor) exit 7;; esac; exit 0`})
		validating(t, typ, "picky")
		state := filepath.Join(t.TempDir(), "state")
		inst := instance(t, "test", "picky", "state="+state)
		if err := typ.Online(t.Context(), inst); err != nil || !exists(state) {
			t.Errorf("exit code %s: Online() = %v; started: %t", code, err, exists(state))
		}
		must(t, typ.Terminate(t.Context(), inst))

		err := typ.Online(t.Context(), instance(t, "test", "picky", "state="+filepath.Join(state, "impossible"), "OCF_CHECK_LEVEL=20"))
		if err == nil || strings.Contains(err.Error(), "level 10") != explains {
			t.Errorf("exit code %s and a failed start: Online() = %v", code, err)
		}
	}
}

func TestDegradedIsRunning(t *testing.T) {
	t.Parallel()
	for _, code := range []string{"190", "191"} {
		state := filepath.Join(t.TempDir(), "state")
		typ := ours(t, map[string]string{"weak": `case $1 in start) touch "$OCF_RESKEY_state";;
monitor) [ -e "$OCF_RESKEY_state" ] && exit ` + code + `; exit 7;; esac; exit 0`})
		inst := instance(t, "test", "weak", "state="+state)
		must(t, typ.Online(t.Context(), inst))
		must(t, typ.IsAlive(t.Context(), inst))
		if err := typ.Online(t.Context(), instance(t, "test", "weak", "state="+state)); err == nil || !strings.Contains(err.Error(), "already running") {
			t.Errorf("a second start beside exit code %s: %v", code, err)
		}
	}
}

// TestDeclaredTypesAreAdvice: Filesystem declares force_unmount a boolean, and documents the value safe.
func TestDeclaredTypesAreAdvice(t *testing.T) {
	need.Test(t, need.OCFAgents)
	t.Parallel()
	inst := instance(t, "heartbeat", "Filesystem", "device=/dev/x", "directory=/x", "fstype=ext4", "force_unmount=safe")
	if found := New().Check(t.Context(), inst.Spec); len(found) > 0 {
		t.Errorf("Check() = %+v", found)
	}
}
