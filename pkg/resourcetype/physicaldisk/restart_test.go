package physicaldisk

import (
	"context"
	"testing"

	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
)

// restartAgent does what the next agent does before it resumes a start.
func restartAgent(t *testing.T, d *disk, inst *resourcetype.Instance) *Type {
	t.Helper()
	host := d.host()
	if err := host.Adopt(t.Context(), inst); err == nil {
		t.Fatal("a disk that is not mounted was adopted")
	}
	_, err := host.Reserve(t.Context(), inst)
	must(t, err)
	inst.Resumed = true
	return host
}

// interrupted leaves the start of a disk at the named tool.
func interrupted(t *testing.T, d *disk, inst *resourcetype.Instance, tool string) *restarttest.Gate {
	t.Helper()
	inst.RunDir, inst.CgroupRoot = t.TempDir(), cgrouptest.Root(t)
	gate := restarttest.NewGate(t)
	gate.SlowTool(tool)
	host := d.host()
	_, err := host.Reserve(t.Context(), inst)
	must(t, err)
	gate.Interrupt(func(ctx context.Context) error { return host.Online(ctx, inst) })
	return gate
}

func TestAgentRestartsDuringACheck(t *testing.T) {
	d := newDisk(t, "ext4")
	inst := d.instance(1, 1, d.mounted("ext4"), `"fsck":"Force"`)
	gate := interrupted(t, d, inst, "e2fsck")
	host := restartAgent(t, d, inst)
	must(t, gate.Resume(func(ctx context.Context) error { return host.Online(ctx, inst) }))
	must(t, host.IsAlive(t.Context(), inst))
	must(t, host.Offline(t.Context(), inst))
}

func TestTerminateKillsAnInterruptedCheck(t *testing.T) {
	d := newDisk(t, "ext4")
	inst := d.instance(1, 1, d.mounted("ext4"), `"fsck":"Force"`)
	gate := interrupted(t, d, inst, "e2fsck")
	must(t, d.host().Terminate(t.Context(), inst))
	if gate.Waiting() {
		t.Error("e2fsck has outlived Terminate")
	}
}
