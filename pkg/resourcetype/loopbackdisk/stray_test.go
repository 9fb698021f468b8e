package loopbackdisk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
)

func TestStrayMountIsUnmountedWithItsData(t *testing.T) {
	d := newDisk(t)
	inst := d.instance(1, 1)
	tool(t, "mkfs.ext4", "-q", d.file)
	restarttest.WantStray(t, d.host(), inst, "")
	byHand := t.TempDir()
	tool(t, "mount", "-o", "loop", d.file, byHand)
	defer unix.Unmount(byHand, unix.MNT_DETACH)
	must(t, os.WriteFile(filepath.Join(byHand, "data"), []byte("not synced"), 0o600))
	holder := exec.Command("sleep", "600")
	holder.Dir = byHand
	must(t, holder.Start())
	go holder.Wait()
	defer holder.Process.Kill()
	restarttest.WantStray(t, d.host(), inst, "is mounted on "+byHand)
	if err := d.host().StopStray(t.Context(), d.instance(1, 1, `"mountHolders":"Report"`)); !strings.Contains(fmt.Sprint(err), "(sleep)") {
		t.Errorf("StopStray() = %v, although holders are only to be reported", err)
	}
	must(t, d.host().StopStray(t.Context(), inst))
	d.idle(t)
	online(t, d.host(), inst)
	if data, err := os.ReadFile(filepath.Join(d.mount, "data")); string(data) != "not synced" {
		t.Errorf("the data is %q, %v", data, err)
	}
	must(t, d.host().Offline(t.Context(), inst))
}

func TestStrayLoopDeviceIsDetached(t *testing.T) {
	d := newDisk(t)
	host, inst := d.host(), d.instance(1, 1)
	loop := strings.TrimSpace(tool(t, "losetup", "--find", "--show", d.file))
	restarttest.WantStray(t, host, inst, "is attached to "+loop)
	must(t, host.StopStray(t.Context(), inst))
	restarttest.WantStray(t, host, inst, "")
}

func TestAnotherResourcesMountIsNoStray(t *testing.T) {
	d := newDisk(t)
	other := d.instance(1, 1, sized)
	online(t, d.host(), other)
	inst := d.instance(1, 1)
	restarttest.RecordNeighbour(t, inst, string(other.Spec))
	restarttest.WantStray(t, d.host(), inst, "")
	must(t, errors.Join(d.host().StopStray(t.Context(), inst), d.host().IsAlive(t.Context(), other)))
	must(t, d.host().Offline(t.Context(), other))
}

func TestOnlyAReadOnlyMountElsewhereIsSpared(t *testing.T) {
	d := newDisk(t)
	inst := d.instance(1, 1)
	tool(t, "mkfs.ext4", "-q", d.file)
	must(t, os.Mkdir(d.mount, 0o755))
	rescue := t.TempDir()
	defer unix.Unmount(rescue, unix.MNT_DETACH)
	for _, c := range []struct{ options, path, left string }{
		{"loop,rw", rescue, ""}, {"loop,ro", d.mount, ""}, {"loop,ro", rescue, "is mounted on " + rescue},
	} {
		tool(t, "mount", "-o", c.options, d.file, c.path)
		if why, err := d.host().SpareStray(t.Context(), inst); err != nil || (why == "") != (c.left == "") {
			t.Errorf("%s on %s: SpareStray() = %q, %v", c.options, c.path, why, err)
		}
		must(t, d.host().StopStray(t.Context(), inst))
		restarttest.WantStray(t, d.host(), inst, c.left)
	}
}
