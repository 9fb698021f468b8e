package ocf

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestValidateAll(t *testing.T) {
	t.Parallel()
	for code, starts := range map[string]bool{"0": true, "1": true, "3": true, "2": false, "5": false, "6": false} {
		state := filepath.Join(t.TempDir(), "state")
		typ := ours(t, map[string]string{"picky": `case $1 in validate-all) echo "ocf-exit-reason:level $OCF_CHECK_LEVEL"; exit ` + code + `;;
start) touch "$OCF_RESKEY_state";; monitor) exit 7;; esac; exit 0`})
		validating(t, typ, "picky")
		inst := instance(t, "test", "picky", "state="+state, "OCF_CHECK_LEVEL=20")
		err := typ.Online(t.Context(), inst)
		if exists(state) != starts || (err == nil) != starts || err != nil && !strings.Contains(err.Error(), "level 10") {
			t.Errorf("exit code %s: Online() = %v; started: %t", code, err, exists(state))
		}
		must(t, typ.Terminate(t.Context(), inst))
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
	t.Parallel()
	inst := instance(t, "heartbeat", "Filesystem", "device=/dev/x", "directory=/x", "fstype=ext4", "force_unmount=safe")
	if found := New().Check(t.Context(), inst.Spec); len(found) > 0 {
		t.Errorf("Check() = %+v", found)
	}
}
