package ocf

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// validating adds validate-all to the meta-data of a test agent.
func validating(t *testing.T, typ *Type, name string) {
	t.Helper()
	path := filepath.Join(typ.root, "resource.d", "test", name)
	raw, err := os.ReadFile(path)
	must(t, err)
	writeScript(t, path, strings.Replace(string(raw), "<actions>", `<actions><action name="validate-all"/>`, 1))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// stops are the two ways to stop a resource.
var stops = map[string]func(*Type, context.Context, *resourcetype.Instance) error{"Offline": (*Type).Offline, "Terminate": (*Type).Terminate}

// TestOnlySevenMeansStopped: an agent that cannot read its configuration answers 5 to stop and monitor, as Raid1 does.
func TestOnlySevenMeansStopped(t *testing.T) {
	t.Parallel()
	typ := ours(t, map[string]string{"raid": `[ -e "$OCF_RESKEY_state" ] && exit 5
case $1 in start) touch "$OCF_RESKEY_state";; monitor) exit 7;; esac; exit 0`})
	inst := instance(t, "test", "raid", "state="+filepath.Join(t.TempDir(), "state"))
	must(t, typ.Online(t.Context(), inst))
	for name, stop := range stops {
		if stop(typ, t.Context(), inst) == nil {
			t.Errorf("%s counts exit code 5 as stopped", name)
		}
	}
}

// machine is an agent whose service is outside the cgroup. Like VirtualDomain, it finds the service through a configuration file,
// and reports it stopped if that cannot be read.
const machine = `
if ! vm=$(cat "${config:-$OCF_RESKEY_state}"); then case $1 in stop) exit 0;; monitor) exit 7;; esac; exit 5; fi
case $1 in start) touch "$vm";; stop) rm -f "$vm";; monitor) [ -e "$vm" ] || exit 7;; esac; exit 0`

// TestStopAfterTheDiskWasTaken: the disk with the agent's configuration is shut down and unmounted before the stop.
func TestStopAfterTheDiskWasTaken(t *testing.T) {
	t.Parallel()
	if !apart(t) {
		return
	}
	dir := t.TempDir()
	image, disk, vm, link := filepath.Join(dir, "image"), filepath.Join(dir, "disk"), filepath.Join(dir, "vm"), filepath.Join(dir, "link")
	must(t, os.Mkdir(disk, 0o755))
	command(t, "mkfs.ext4", "-q", image, "4M")
	command(t, "mount", "-o", "loop", image, disk)
	config := filepath.Join(disk, "vm.xml")
	must(t, os.WriteFile(config, []byte(vm), 0o600))
	must(t, os.Symlink(config, link))
	command(t, "sync", "-f", disk)
	typ := ours(t, map[string]string{"machine": machine, "daemon": daemon})
	inst := instance(t, "test", "machine", "state="+link)
	must(t, typ.Online(t.Context(), inst))
	process := instance(t, "test", "daemon", "state="+filepath.Join(disk, "pid"))
	process.Resource.UID = "process"
	must(t, typ.Online(t.Context(), process))

	distrusted := func(want string) {
		t.Helper()
		for name, stop := range stops {
			if err := stop(&Type{root: typ.root}, t.Context(), inst); err == nil || !strings.Contains(err.Error(), want) || !exists(vm) {
				t.Errorf("%s() = %v, want %q; the service runs: %t", name, err, want, exists(vm))
			}
		}
	}
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN
	root, err := os.Open(disk)
	must(t, err)
	must(t, unix.IoctlSetPointerInt(int(root.Fd()), shutdown, noLogFlush))
	must(t, root.Close())
	distrusted("input/output error")
	must(t, unix.Unmount(disk, 0))
	distrusted(disk + " is no longer mounted")
	must(t, typ.Terminate(t.Context(), process)) // its processes are killed, whatever the agent could do
	noCgroup(t, process)

	command(t, "mount", "-o", "loop", image, disk)
	must(t, typ.Terminate(t.Context(), inst))
	if exists(vm) {
		t.Error("the service runs after the disk has returned")
	}
	must(t, unix.Unmount(disk, 0))
}

// TestStopWithoutConfiguration: no parameter names the file that is lost, so only validate-all can tell.
func TestStopWithoutConfiguration(t *testing.T) {
	t.Parallel()
	config, vm := filepath.Join(t.TempDir(), "vm.xml"), filepath.Join(t.TempDir(), "vm")
	must(t, os.WriteFile(config, []byte(vm), 0o600))
	typ := ours(t, map[string]string{"machine": "config=" + config + machine})
	validating(t, typ, "machine")
	inst := instance(t, "test", "machine", "state=unused")
	must(t, typ.Online(t.Context(), inst))
	must(t, os.Remove(config))
	if err := typ.Terminate(t.Context(), inst); err == nil || !strings.Contains(err.Error(), "may still run") {
		t.Errorf("Terminate() = %v", err)
	}
	must(t, os.WriteFile(config, []byte(vm), 0o600))
	must(t, typ.Terminate(t.Context(), inst))
	if exists(vm) {
		t.Error("the service still runs")
	}
}
