package storage

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/physicaldisk"
	"github.com/quorate/quorate/test/vm/guest"
)

// newVolumeGroup creates a volume group as an operator would, with a formatted volume "data" and further blank ones. They are
// left inactive. It returns the JSON member that names the first volume.
func newVolumeGroup(t *testing.T, name string, disks []string, more ...string) string {
	t.Helper()
	guest.Run(t, "vgcreate", append([]string{"-q", name}, disks...)...)
	t.Cleanup(func() {
		for _, volume := range append(more, "data") {
			_ = guest.After("dmsetup", "remove", "--force", name+"-"+volume) // most are inactive already
		}
	})
	for _, volume := range append([]string{"data"}, more...) {
		guest.Run(t, "lvcreate", "-q", "-y", "-L", "16M", "-n", volume, name)
	}
	guest.Run(t, "mkfs.ext4", "-q", "/dev/"+name+"/data")
	guest.Run(t, "vgchange", "-q", "-an", name)
	return fmt.Sprintf(`,"lvm":{"volumeGroup":%q,"logicalVolume":"data"}`, name)
}

func startLVM(t *testing.T) {
	t.Helper()
	guest.RequireFull(t)
	guest.Modprobe(t, "dm_mod")
	guest.StartUdev(t)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// TestGuestAutoactivation: a host on which udev has activated a new volume group can start it. Its operator can then extend the
// volume, which plain LVM refuses.
func TestGuestAutoactivation(t *testing.T) {
	startLVM(t)
	disk := guest.NewLUN(t, 64).Path(t)
	lvm := newVolumeGroup(t, "auto", []string{disk}, "spare")
	must(t, os.RemoveAll("/run/lvm/vgs_online")) // as at boot
	guest.Run(t, "udevadm", "trigger", "--action=add", "--settle", disk)
	guest.Eventually(t, "autoactivation", func() bool { return exists("/dev/auto/data") && exists("/dev/auto/spare") })
	guest.SettleUdev(t)

	disks, inst := physicaldisk.New(), instance(t, 1, 1, diskSpec(disk, mountPoint(t), lvm))
	must(t, bringOnline(t.Context(), disks, inst))
	extend := []string{"-q", "--size", "+8M", "auto/data"}
	if _, err := guest.Try(t, "lvextend", extend...); err == nil {
		t.Error("plain LVM changes the cluster's volume group")
	}
	if _, err := guest.Try(t, "lvextend", append(extend, "--config", physicaldisk.OwnerConfig(clusterID, 2))...); err == nil {
		t.Error("another node changes the volume group")
	}
	guest.Run(t, "lvextend", append(extend, "--config", physicaldisk.OwnerConfig(clusterID, 1))...)
	must(t, disks.Offline(t.Context(), inst))
}

// TestGuestDevicesFile: a volume group on two disks starts on a host whose devices file lists neither, and both disks are
// reserved. The host's check notices when the second disk is lost.
func TestGuestDevicesFile(t *testing.T) {
	startLVM(t)
	paths := []string{guest.NewLUN(t, 32).Path(t), guest.NewLUN(t, 32).Path(t)}
	lvm := newVolumeGroup(t, "pair", paths)
	config := t.TempDir()
	must(t, os.Mkdir(filepath.Join(config, "devices"), 0o755))
	must(t, os.WriteFile(filepath.Join(config, "lvm.conf"), []byte("devices { use_devicesfile=1 }\n"), 0o644))
	must(t, os.WriteFile(filepath.Join(config, "devices/system.devices"), []byte("VERSION=1.1.1\n"), 0o644))
	t.Setenv("LVM_SYSTEM_DIR", config)
	if out := guest.Run(t, "pvs"); strings.Contains(out, "pair") {
		t.Fatalf("the devices file hides nothing:\n%s", out)
	}

	disks, inst := physicaldisk.New(), instance(t, 1, 1, diskSpec(paths[0], mountPoint(t), lvm))
	must(t, bringOnline(t.Context(), disks, inst))
	for _, path := range paths {
		if out := guest.Run(t, "sg_persist", "--in", "--read-reservation", path); !strings.Contains(out, "0xabcdef0010000001") {
			t.Errorf("%s is not reserved:\n%s", path, out)
		}
	}
	must(t, disks.Offline(t.Context(), inst))
	if problems := disks.Check(t.Context(), inst.Spec); len(problems) > 0 {
		t.Errorf("a healthy host has problems: %+v", problems)
	}
	guest.CutPath(t, paths[1])
	defer guest.MendPath(t, paths[1])
	guest.Eventually(t, "the missing disk to be reported", func() bool {
		problems := physicaldisk.New().Check(t.Context(), inst.Spec)
		return len(problems) > 0 && problems[0].Reason == resourcetype.ReasonDeviceMissing
	})
}

// TestGuestLVMWithoutDevicesOption uses an LVM that refuses --devices, as versions before 2.03.12 do.
func TestGuestLVMWithoutDevicesOption(t *testing.T) {
	startLVM(t)
	disk := guest.NewLUN(t, 32).Path(t)
	lvm := newVolumeGroup(t, "old", []string{disk})
	installed, err := exec.LookPath("lvm")
	must(t, err)
	// The installed parser refuses the option once it is misspelled, and sed puts the right name back into its message.
	script := "#!/bin/sh\ncase \"$*\" in *--devices*) " + installed + " $1 --unknown 2>&1 | sed s/--unknown/--devices/ >&2; exit 3;; esac\n" +
		"exec " + installed + " \"$@\"\n"
	bin := t.TempDir()
	must(t, os.WriteFile(filepath.Join(bin, "lvm"), []byte(script), 0o755))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	disks, inst := physicaldisk.New(), instance(t, 1, 1, diskSpec(disk, mountPoint(t), lvm))
	must(t, bringOnline(t.Context(), disks, inst))
	must(t, disks.Offline(t.Context(), inst))
	if exists("/dev/mapper/old-data") {
		t.Error("the volume is still active")
	}
}

// TestGuestParallelTakeovers starts more volume groups at once than may have calls hanging on one object.
func TestGuestParallelTakeovers(t *testing.T) {
	startLVM(t)
	var instances []*resourcetype.Instance
	for i := range 5 {
		disk := guest.NewLUN(t, 32).Path(t)
		lvm := newVolumeGroup(t, fmt.Sprint("group", i), []string{disk})
		instances = append(instances, instance(t, 1, 1, diskSpec(disk, mountPoint(t), lvm)))
	}
	disks := physicaldisk.New()
	var all sync.WaitGroup
	for _, inst := range instances {
		all.Go(func() {
			if err := bringOnline(t.Context(), disks, inst); err != nil {
				t.Error(err)
			}
			if err := disks.Offline(t.Context(), inst); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
}
