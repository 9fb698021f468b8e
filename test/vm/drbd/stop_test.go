package drbd

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/vm/guest"
)

const (
	// slowTable delays the data by four seconds, but not DRBD's metadata and flushes.
	slowTable   = "0 30720 delay LOOP 0 4000 LOOP 0 4000 LOOP 0 0\n30720 2048 linear LOOP 30720"
	normalTable = "0 32768 linear LOOP 0"
)

// startWrite returns a process that succeeds if its one write does.
func startWrite(t *testing.T, path string) *exec.Cmd {
	t.Helper()
	return start(t, "dd", "if=/dev/zero", "of="+path, "bs=4k", "count=1", "oflag=direct", "conv=notrunc")
}

// holdWrite starts a write that the primary stores and the replica does not, and cuts the primary off.
func (n *node) holdWrite(path string) *exec.Cmd {
	n.t.Helper()
	sh(n.t, "dmsetup suspend --nolockfs %s", n.peer.backing)
	writer := startWrite(n.t, path)
	n.await("lo:0 pe:[1-9]")
	n.disconnect()
	sh(n.t, "dmsetup resume %s", n.peer.backing)
	return writer
}

// stack puts a device-mapper device on top of the node's.
func (n *node) stack() string {
	n.t.Helper()
	sh(n.t, "dmsetup create upper%d --table '0 16384 linear %s 0'", n.minor, n.device())
	return fmt.Sprint("/dev/mapper/upper", n.minor)
}

func wantUnacknowledged(t *testing.T, writer *exec.Cmd) {
	t.Helper()
	if writer.Wait() == nil {
		t.Error("a write has succeeded without the replica's confirmation")
	}
}

// slowDownSearch opens many files in new processes, so that a search for writers takes as long as on a busy host.
func slowDownSearch(t *testing.T) {
	t.Helper()
	null, err := os.Open(os.DevNull)
	must(t, err)
	for range 12 {
		holder := exec.CommandContext(t.Context(), "sleep", "600")
		holder.ExtraFiles = slices.Repeat([]*os.File{null}, 900)
		must(t, holder.Start())
		t.Cleanup(func() { _ = holder.Wait() })
	}
	must(t, null.Close())
}

// A forced detach with a local request in flight would end this test with a kernel panic.
func TestGuestSlowDisk(t *testing.T) {
	a, _ := newPair(t)
	a.lead()
	a.remap(slowTable)
	busy := func(path string) *exec.Cmd {
		writer := start(t, "dd", "if=/dev/zero", "of="+path, "bs=4k", "oflag=direct")
		a.await("lo:[1-9] .* ap:[1-9]")
		return writer
	}
	writer := busy(a.device())
	slowDownSearch(t)
	must(t, a.terminate())
	_ = writer.Wait()
	a.remap(slowTable) // waits for any aborted request
	a.want("cs:Connected ro:Secondary/Secondary ds:UpToDate/UpToDate")

	must(t, a.promote(false))
	writer = busy(a.stack())
	a.disconnect()
	must(t, a.terminate())
	if err := writer.Wait(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("the stacked writer ended with %v", err)
	}
	a.remap(normalTable)
	a.await("ds:Diskless/.* r-")
}

func TestGuestStackedWriter(t *testing.T) {
	guest.RequireFull(t)
	a, _ := newPair(t)
	a.lead()
	writer := a.holdWrite(a.stack())
	must(t, a.terminate())
	wantUnacknowledged(t, writer)
}

// format creates and mounts a file system without background writes, and returns a file in it.
func format(t *testing.T, device, dir string) string {
	t.Helper()
	sh(t, `mkfs.ext4 -q -E lazy_itable_init=0 %[1]s; mkdir %[2]s; mount -o commit=600,lazytime %[1]s %[2]s
		head -c 4096 /dev/zero >%[2]s/file; sync -f %[2]s`, device, dir)
	return dir + "/file"
}

func (n *node) useMount(dir string) {
	n.use(n.backing, fmt.Sprintf(`,"fsType":"ext4","mountPath":%q`, dir))
}

func TestGuestDirectWriterOfAFile(t *testing.T) {
	guest.RequireFull(t)
	for name, stacked := range map[string]bool{"stacked": true, "mountPath": false} {
		t.Run(name, func(t *testing.T) {
			a, _ := newPair(t)
			a.lead()
			device, dir := a.device(), a.stateDir+"/mnt"
			if stacked {
				device = a.stack()
			} else {
				a.useMount(dir)
			}
			writer := a.holdWrite(format(t, device, dir))
			must(t, a.terminate())
			wantUnacknowledged(t, writer)
		})
	}
}

func TestGuestSlowFileSystem(t *testing.T) {
	guest.RequireFull(t)
	a, _ := newPair(t)
	a.lead()
	a.useMount(a.stateDir + "/mnt")
	file := format(t, a.device(), a.stateDir+"/mnt")
	a.remap(strings.ReplaceAll(slowTable, "4000", "1500"))
	sh(t, "echo row >>%s", file)
	writer := start(t, "sync", "-f", file)
	a.await("lo:[1-9] .* ap:[1-9]")
	must(t, a.terminate())
	_ = writer.Wait()
	a.remap(normalTable)
	a.want("cs:Connected ro:Secondary/Secondary ds:UpToDate/UpToDate")
}

// A failed Terminate makes the agent or the guardian reset the host.
func TestGuestKernelTarget(t *testing.T) {
	guest.RequireFull(t)
	guest.Modprobe(t, "target_core_iblock")
	exported := func() *node {
		a, _ := newPair(t)
		a.lead()
		sh(t, `dir=/sys/kernel/config/target/core/iblock_%d/disk; mkdir -p $dir
			echo udev_path=%s >$dir/control; echo 1 >$dir/enable`, a.minor, a.device())
		return a
	}
	must(t, exported().terminate()) // the replica has every write

	a := exported()
	writer := a.holdWrite(a.device())
	for range 2 {
		if err := a.terminate(); err == nil || !strings.Contains(err.Error(), "kernel target") {
			t.Fatalf("Terminate() = %v, want a refusal", err)
		}
	}
	a.want("ds:UpToDate/.* s-")

	a.promoted, a.peer.required = true, false // the cluster has recorded the replica's loss
	a.reconcile()
	must(t, a.terminate())
	_ = writer.Wait()
}
