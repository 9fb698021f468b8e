package cgroup_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
)

// A frozen process runs again after Thaw, and Kill ends it without letting it run.
func TestFreeze(t *testing.T) {
	group, file := cgroup.At(cgrouptest.Root(t)), filepath.Join(t.TempDir(), "ticks")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ticks := func() int {
		raw, _ := os.ReadFile(file) // it does not exist at first
		return len(raw)
	}
	await := func(what string, cond func() bool) {
		t.Helper()
		for end := time.Now().Add(20 * time.Second); !cond(); time.Sleep(time.Millisecond) {
			if time.Now().After(end) {
				t.Fatal("timed out waiting for " + what)
			}
		}
	}
	freeze := func() int {
		check(group.Freeze())
		await("the freeze", func() bool { frozen, err := group.Frozen(); return err == nil && frozen })
		return ticks()
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `while :; do echo >> "$0"; done`, file)
	check(cmd.Start())
	defer func() { _ = cmd.Wait() }()
	defer func() { _ = cmd.Process.Kill() }()
	check(group.Add(cmd.Process.Pid))

	before := freeze()
	check(group.Thaw())
	await("progress after the thaw", func() bool { return ticks() > before })
	before = freeze()
	if !group.FreezeRequested() {
		t.Error("the freeze is not reported")
	}
	check(group.Kill(t.Context()))
	if after := ticks(); after != before {
		t.Errorf("the frozen process wrote %d more bytes", after-before)
	}
	check(group.Freeze()) // it no longer exists
}
