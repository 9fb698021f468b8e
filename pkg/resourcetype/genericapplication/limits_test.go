package genericapplication

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/test/vm/guest"
)

// patiently ends when a start has taken too long even for an emulated machine.
func patiently(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// TestLimits uses the controllers of this machine, of whichever version they are; the guest has both (guest_test.go).
func TestLimits(t *testing.T) { keepsLimits(t) }

func keepsLimits(t *testing.T) {
	t.Helper()
	t.Run("memory", func(t *testing.T) {
		takes := func(size string) *resourcetype.Instance {
			return limited(t, shell("exec dd if=/dev/zero of=/dev/null count=1 bs="+size, `"mode":"OneShot"`, `"user":"nobody"`, `"limits":{"memory":"16Mi"}`))
		}
		must(t, New().Online(patiently(t), takes("4M")))
		if err := New().Online(patiently(t), takes("64M")); err == nil || !strings.Contains(err.Error(), "raise genericApplication.limits.memory, which is 16Mi") {
			t.Errorf("Online() = %v", err)
		}
	})
	t.Run("processes", func(t *testing.T) {
		const script = `sleep 1000 & sleep 1000 & exec sleep 1000`
		app, full := New(), limited(t, shell(script, `"limits":{"processes":3}`, `"health":{"isAlive":{"exec":{"command":["/bin/sh","-c","true | true"]}}}`))
		must(t, app.Online(patiently(t), full))
		guest.Eventually(t, "three processes", func() bool { return len(alive(t, full)) == 3 })
		must(t, New().Adopt(t.Context(), full)) // its check needs three more
		short := limited(t, shell(script, `"mode":"OneShot"`, `"limits":{"processes":2}`))
		err := app.Online(patiently(t), short)
		if err == nil || !strings.Contains(err.Error()+outlog.Last(short), "fork") {
			t.Errorf("Online() = %v", err)
		}
	})
	t.Run("cpu", func(t *testing.T) {
		inst := limited(t, shell(`while :; do :; done`, `"limits":{"cpu":"50m"}`))
		must(t, New().Online(patiently(t), inst))
		guest.Eventually(t, "the kernel to hold the process back", func() bool { return throttled(t, mainPID(t, inst)) })
	})
}

// limited is an instance that is ended as by a guardian, from its record, and of which no hierarchy may have anything afterwards.
func limited(t *testing.T, parameters string) *resourcetype.Instance {
	t.Helper()
	inst := instance(t, parameters)
	t.Cleanup(func() {
		must(t, New().Terminate(context.Background(), inst))
		noCgroup(t, inst)
		if left, err := filepath.Glob(filepath.Join(cgroup.Hierarchies, "*", filepath.Base(inst.CgroupRoot)+".*")); err != nil || len(left) > 0 {
			t.Errorf("left of version 1: %v, %v", left, err)
		}
	})
	return inst
}

// throttled asks the kernel where the process is, and whether it has had to wait there for a quota of 5 ms.
func throttled(t *testing.T, pid int) bool {
	t.Helper()
	groups, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	must(t, err)
	for line := range strings.FieldsSeq(string(groups)) {
		parts := strings.SplitN(line, ":", 3)
		read := func(file string) string {
			raw, _ := os.ReadFile(filepath.Join(cgroup.Hierarchies, parts[1], parts[2], file)) // most hierarchies do not have it
			return string(raw)
		}
		if read("cpu.max") == "5000 100000\n" || read("cpu.cfs_quota_us") == "5000\n" {
			return !strings.Contains(read("cpu.stat"), "nr_throttled 0\n")
		}
	}
	return false
}
