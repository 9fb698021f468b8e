package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLVMCommand(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	if err := os.WriteFile(filepath.Join(dir, "lvm"), []byte("#!/bin/sh\necho \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for status, want := range map[string]string{
		`{"clusterID":"abcdef0123456789","nodeID":2}`: `system_id="quorate-abcdef0123456789-2" extra_system_ids=[] } devices { use_devicesfile=0 } -L +1G orders/data`,
		`{"nodeID":0}`: "this host is not a node of a cluster",
	} {
		if err := os.WriteFile(filepath.Join(dir, "status.json"), []byte(status), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		cmd := lvmCommand()
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs([]string{"--run-dir", dir, "--", "lvextend", "-L", "+1G", "orders/data"})
		if err := cmd.ExecuteContext(t.Context()); !strings.Contains(out.String(), want) {
			t.Errorf("with the status %s: %v, output %q, want %q", status, err, &out, want)
		}
	}
}
