package loopbackdisk

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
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

func TestAgentRestartsDuringAFormatOrCheck(t *testing.T) {
	for tool, fsType := range map[string]string{"mkfs.ext4": "ext4", "mkfs.xfs": "xfs", "e2fsck": "ext4", "xfs_repair": "xfs"} {
		t.Run(tool, func(t *testing.T) {
			d := newDiskFor(t, fsType)
			if !strings.HasPrefix(tool, "mkfs") {
				cutOff(t, d, fileSystems()[fsType])
			}
			inst := d.instance(1, 2, fileSystems()[fsType], `"fsck":"Force"`)
			gate := interrupted(t, d, inst, tool)
			host := restartAgent(t, d, inst)
			must(t, gate.Resume(func(ctx context.Context) error { return host.Online(ctx, inst) }))
			must(t, host.IsAlive(t.Context(), inst))
			if log, _ := os.ReadFile(outlog.Path(inst)); !strings.Contains(string(log), tool) {
				t.Errorf("the log is %q", log)
			}
			must(t, host.Offline(t.Context(), inst))
			d.idle(t)
		})
	}
}

func TestResumedCheckKeepsItsVerdict(t *testing.T) {
	d := newDisk(t)
	tool(t, "mkfs.ext4", "-q", d.file)
	clearInode("<2>", true)(t, d.file)
	inst := d.instance(1, 1)
	gate := interrupted(t, d, inst, "e2fsck")
	host := restartAgent(t, d, inst)
	if err := gate.Resume(func(ctx context.Context) error { return host.Online(ctx, inst) }); !strings.HasPrefix(fmt.Sprint(err), "run e2fsck -f") {
		t.Errorf("Online() = %v", err)
	}
	d.idle(t)
}

func TestTerminateKillsAnInterruptedFormat(t *testing.T) {
	d := newDisk(t)
	inst := d.instance(1, 1, sized)
	gate := interrupted(t, d, inst, "mkfs.ext4")
	if !locked(d.file) {
		t.Error("the loop device was detached, and its number may go to another disk")
	}
	must(t, d.host().Terminate(t.Context(), inst))
	if gate.Waiting() {
		t.Error("mkfs has outlived Terminate")
	}
	d.idle(t)
}

func TestAgentRestartsDuringAResize(t *testing.T) {
	d := newDiskFor(t, "xfs")
	inst := d.instance(1, 1, xfsSized)
	inst.CgroupRoot = cgrouptest.Root(t)
	online(t, d.host(), inst)
	must(t, os.Truncate(d.file, 400<<20))
	gate := restarttest.NewGate(t)
	gate.SlowTool("xfs_growfs")
	maintain := func(ctx context.Context) error { return d.host().Maintain(ctx, inst) }
	gate.Interrupt(maintain)
	must(t, d.host().Adopt(t.Context(), inst))
	must(t, gate.Resume(maintain))
	must(t, d.host().Offline(t.Context(), inst))
	d.idle(t)
}
