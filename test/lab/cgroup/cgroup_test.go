package cgroup

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// TestCreateUsable: a new group in each hierarchy of version 1 takes a process, and is removed when that has gone.
func TestCreateUsable(t *testing.T) {
	need.Test(t, need.Cgroups)
	all, err := Hierarchies()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) == 0 {
		t.Skip("this machine has but the unified hierarchy")
	}
	top := fmt.Sprintf("quorate-cgroup-test-%d", os.Getpid())
	process := exec.CommandContext(t.Context(), "sleep", "1000")
	process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	var one Group
	for name, root := range all {
		one = root.Sub(top)
		group := one.Sub("host")
		if err := group.CreateUsable(); err != nil {
			t.Fatal(err)
		}
		if err := group.write("cgroup.procs", fmt.Sprint(process.Process.Pid)); err != nil {
			t.Errorf("%s takes no process: %v", name, err)
		}
	}
	short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := one.RemoveEmpty(short); err == nil {
		t.Error("a group with a process in it was removed")
	}
	_ = process.Process.Kill()
	_ = process.Wait()
	for name, root := range all {
		if err := root.Sub(top).RemoveEmpty(t.Context()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if left, _ := filepath.Glob(filepath.Join(root.Dir(), top+"*")); len(left) > 0 {
			t.Errorf("left behind: %s", strings.Join(left, " "))
		}
	}
}
