package ocf

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// withSecret gives an instance a secret parameter, and its value for the next start.
func withSecret(t *testing.T, inst *resourcetype.Instance, name, value string) *resourcetype.Instance {
	t.Helper()
	var spec v1alpha1.ResourceSpec
	must(t, json.Unmarshal(inst.Spec, &spec))
	spec.OCF.SecretParameters = []v1alpha1.SecretParameter{{Name: name, SecretKeyRef: v1alpha1.SecretKeyReference{Name: "s", Key: "k"}}}
	raw, err := json.Marshal(spec)
	must(t, err)
	inst.Spec, inst.Variables = raw, map[string]string{name: value}
	return inst
}

// nowhere fails if a file in the run directory holds the secret.
func nowhere(t *testing.T, inst *resourcetype.Instance, secret string) {
	t.Helper()
	must(t, filepath.WalkDir(inst.RunDir, func(path string, _ fs.DirEntry, err error) error {
		if raw, _ := os.ReadFile(path); bytes.Contains(raw, []byte(secret)) {
			t.Errorf("%s holds the secret", path)
		}
		return err
	}))
}

// TestSecretParameters: Dummy gets the name of its state file from a Secret. Only the start is given the value, as by the monitor.
func TestSecretParameters(t *testing.T) {
	need.Test(t, need.OCFAgents)
	t.Parallel()
	state := filepath.Join(t.TempDir(), "hunter2")
	inst := withSecret(t, instance(t, "heartbeat", "Dummy"), "state", state)
	must(t, New().Online(t.Context(), inst))
	if !exists(state) || bytes.Contains(inst.Data, []byte("hunter2")) {
		t.Fatalf("started: %t; the record is %s", exists(state), inst.Data)
	}
	inst.Variables = nil
	must(t, New().Adopt(t.Context(), inst))
	must(t, New().Terminate(t.Context(), inst))
	if exists(state) {
		t.Error("the stop did not get the parameter")
	}
	nowhere(t, inst, "hunter2")
	if err := New().Online(t.Context(), inst); err == nil || !strings.Contains(err.Error(), "its Secret has not been read") {
		t.Errorf("Online() without the value = %v", err)
	}
}

// TestSecretsAreConcealed: an agent prints its secret parameter, which is the required one.
func TestSecretsAreConcealed(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"reason":      `echo "ocf-exit-reason:login with $OCF_RESKEY_state failed"`,
		"long output": `printf 'login with %s failed\n%4060s ERROR: %s\n%9000s\nERROR: login with %s failed\n' x x "$OCF_RESKEY_state" x "$OCF_RESKEY_state"`,
	} {
		typ := ours(t, map[string]string{"loud": `case $1 in start) ` + script + `; exit 1;; monitor) exit 7;; esac; exit 0`})
		inst := withSecret(t, instance(t, "test", "loud"), "state", "hunter2-hunter2\n")
		if found := typ.Check(t.Context(), inst.Spec); len(found) > 0 {
			t.Errorf("Check() = %+v", found)
		}
		err := typ.Online(t.Context(), inst)
		if err == nil || !strings.Contains(err.Error(), "login with ***") || strings.Contains(err.Error(), "hunt") {
			t.Errorf("%s: Online() = %v", name, err)
		}
		if log, err := os.ReadFile(outlog.Path(inst)); !bytes.Contains(log, []byte("login with ***")) {
			t.Errorf("%s: the log is %.100q, %v", name, log, err)
		}
		nowhere(t, inst, "hunter2")
	}
}
