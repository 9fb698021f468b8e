package scsi

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/loopbackdisk"
	"github.com/quorate/quorate/pkg/resourcetype/physicaldisk"
	"github.com/quorate/quorate/pkg/watchdog"
)

const (
	stateDir  = "/var/lib/quorate"
	mountPath = "/mnt/data"
)

// cached is what a node writes without syncing it.
func cached(number int) string { return strings.Repeat(fmt.Sprintf("CACHED-BY-%d ", number), 2) }

// runNode is the container's program. It takes the disk, and leaves unsynced data on it. When the file "sync" appears in its state
// directory, it syncs that data and resets its host as an agent does. It reports through files in the same directory.
func runNode() error {
	number, err := strconv.Atoi(os.Getenv("NUMBER"))
	if err != nil {
		return err
	}
	reserved, err := mountDisk(number, os.Getenv("DISK"))
	if err != nil {
		return err
	}
	earlier, _ := os.ReadFile(mountPath + "/synced")
	if err := writeSynced(mountPath+"/synced", fmt.Appendf(earlier, "%d", number)); err != nil {
		return err
	}
	late, err := os.Create(fmt.Sprintf("%s/late-%d", mountPath, number))
	if err != nil {
		return err
	}
	defer late.Close()
	if _, err := late.WriteString(strings.Repeat(cached(number), 1<<12)); err != nil {
		return err
	}
	if err := report("mounted", "proof=%t earlier=%s watchdog=%v", reserved.Proof(), earlier, openWatchdog()); err != nil {
		return err
	}
	for unix.Access(stateDir+"/sync", unix.F_OK) != nil {
		time.Sleep(100 * time.Millisecond)
	}
	if err := report("synced", "%t", late.Sync() == nil); err != nil {
		return err
	}
	return watchdog.Host{Trigger: watchdog.SysRq}.Reset("a test")
}

// writeSynced does not call sync(2), which would also flush the other container's file system.
func writeSynced(path string, content []byte) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, unix.Syncfs(int(file.Fd())), file.Close())
}

func report(name, format string, args ...any) error {
	return errors.Join(os.WriteFile(stateDir+"/new", fmt.Appendf(nil, format, args...), 0o600), os.Rename(stateDir+"/new", stateDir+"/"+name))
}

// mountDisk acquires the disk with the agent's resource types. The node's number is also the epoch.
func mountDisk(number int, path string) (resourcetype.ReserveResult, error) {
	var disk interface {
		resourcetype.Type
		resourcetype.Reserver
	} = loopbackdisk.New()
	spec := `{"loopbackDisk":{"file":%q,"mountPath":%q,"fsck":"Skip","options":["commit=3000"]}}`
	if strings.HasPrefix(path, "/dev/") {
		disk, spec = physicaldisk.New(), `{"physicalDisk":{"device":%q,"mountPath":%q,"fsType":"ext4","fsck":"Skip","options":["commit=3000"]}}`
	}
	inst := &resourcetype.Instance{
		Resource: resourcetype.Identity{UID: "1111", Namespace: "demo", Name: "disk"}, ClusterID: "abcdef0123456789", RunDir: "/run",
		Node: model.NodeID(number), Epoch: model.Epoch(number), Spec: fmt.Appendf(nil, spec, path, mountPath),
	}
	result, err := disk.Reserve(context.Background(), inst)
	if err != nil {
		return result, err
	}
	return result, disk.Online(context.Background(), inst)
}

// openWatchdog creates a node for the guest's watchdog and tries to open it.
func openWatchdog() error {
	if err := unix.Mknod("/dev/watchdog", unix.S_IFCHR|0o600, int(unix.Mkdev(10, 130))); err != nil {
		return err
	}
	_, err := unix.Open("/dev/watchdog", unix.O_WRONLY, 0)
	return err
}
