package container

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"time"

	specs "github.com/opencontainers/runtime-spec/specs-go"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// deviceTimeout is how long a shared device may take to answer before a start.
const deviceTimeout = 4 * time.Second

// planClusterNode adds what a cluster node needs to the plan, including its shared disks.
func (s *start) planClusterNode(ctx context.Context) error {
	node := &clusterNode{cgroup: s.cg.Path()}
	for i, disk := range s.p.SharedDisks {
		var err error
		if disk.Directory != "" {
			err = s.shareDirectory(disk.Directory)
		} else {
			err = s.shareDevice(ctx, node, disk.Device)
		}
		if err != nil {
			return fmt.Errorf("container.sharedDisks[%d]: %w", i, err)
		}
	}
	s.plan.node, s.plan.user, s.plan.hostName = node, "0:0", cmp.Or(s.plan.hostName, s.inst.Resource.Name)
	return nil
}

// shareDirectory mounts a directory for loopback files. Their reservations are advisory there. What keeps a successor off a file is the
// lock that the loop device holds until its last write is done, and agents rely on that lock only on local file systems.
func (s *start) shareDirectory(path string) error {
	dir, err := openDirectory(path, false)
	if err != nil {
		return resourcetype.Unmet(model.PreconditionStorage, err)
	}
	s.mounts = append(s.mounts, source{dir: dir, bind: bind{source: path, target: path}})
	var st unix.Statfs_t
	if err := unix.Fstatfs(int(dir.Fd()), &st); err != nil {
		return fmt.Errorf("inspecting %s: %w", path, err)
	}
	switch st.Type {
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC, unix.FUSE_SUPER_MAGIC:
		return fmt.Errorf("%s is on a network or FUSE file system, where the containers cannot fence each other: use a local directory", path)
	}
	return nil
}

// sharedDevice is a device that was found on the host.
type sharedDevice struct {
	// id is the same for all names of the device.
	id string
	// nodes is empty for a file.
	nodes []specs.LinuxDevice
}

func (s *start) shareDevice(ctx context.Context, node *clusterNode, path string) error {
	found, err := bounded.Do(ctx, path, deviceTimeout, func() (sharedDevice, error) {
		var st unix.Stat_t
		if unix.Stat(path, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFREG {
			return sharedDevice{id: fmt.Sprintf("file-%d-%d", st.Dev, st.Ino)}, checkEnforced(path)
		}
		return findDisk(path)
	})
	if err != nil {
		return resourcetype.Unmet(model.PreconditionStorage, err)
	}
	node.claims = append(node.claims, deviceClaim{id: found.id, path: path})
	node.devices = append(node.devices, found.nodes...)
	if len(found.nodes) > 0 {
		return nil
	}
	file, err := os.OpenFile(path, unix.O_PATH, 0)
	if err == nil {
		s.mounts = append(s.mounts, source{dir: file, bind: bind{source: path, target: path}})
	}
	return err
}

func checkEnforced(path string) error {
	device, err := reservation.OpenFile(path, "")
	if _, advisory := device.(interface{ Advisory() }); advisory {
		return fmt.Errorf("%s is a file whose server does not enforce reservations: share its directory between containers on one host instead", path)
	}
	return err
}

// findDisk returns the nodes of a disk and its partitions, under the kernel's names and under path.
func findDisk(path string) (sharedDevice, error) {
	host := blockdev.Host()
	disk, err := host.Find(path)
	if err != nil {
		return sharedDevice{}, err
	}
	// A multipath map belongs to the host: a container that is killed while it has the map suspended would leave it so.
	if disk.Kind != blockdev.SCSI && disk.Kind != blockdev.NVMe {
		return sharedDevice{}, fmt.Errorf("%s is a %s: only a whole SCSI disk or NVMe namespace can be passed through", path, disk.Kind)
	}
	exclusive, err := os.OpenFile(disk.Path, os.O_RDONLY|unix.O_EXCL, 0)
	if errors.Is(err, unix.EBUSY) {
		return sharedDevice{}, fmt.Errorf("%s is in use on this host, by a mount, a device-mapper map or another container: the container needs it for itself", path)
	}
	if err != nil {
		return sharedDevice{}, err
	}
	_ = exclusive.Close()
	found := sharedDevice{id: host.WWID(disk)}
	if found.id == "" {
		found.id = disk.Name
	}
	if path != "/dev/"+disk.Name {
		found.nodes = append(found.nodes, deviceNode(path, "b", disk.Major, disk.Minor))
	}
	for _, part := range withPartitions(disk) {
		found.nodes = append(found.nodes, deviceNode(part.Path, "b", part.Major, part.Minor))
	}
	return found, nil
}

// withPartitions lists a disk and its partitions, with the kernel's names as their paths.
func withPartitions(disk blockdev.Device) []blockdev.Device {
	disk.Path = "/dev/" + disk.Name
	all := []blockdev.Device{disk}
	numbers, _ := filepath.Glob(filepath.Join("/sys/block", disk.Name, disk.Name+"*", "dev"))
	for _, file := range numbers {
		part := blockdev.Device{Path: "/dev/" + filepath.Base(filepath.Dir(file))}
		raw, _ := os.ReadFile(file)
		if _, err := fmt.Sscanf(string(raw), "%d:%d", &part.Major, &part.Minor); err == nil {
			all = append(all, part)
		}
	}
	return all
}

// deviceClaim is a shared device that a container asks for.
type deviceClaim struct{ id, path string }

// claimDevices gives shared devices to one container of the host. A disk tells hosts apart, not containers, so two containers of one
// host could not fence each other. A claim is a file with the container's record, and expires with the container's first process.
func claimDevices(ctx context.Context, runDir string, claims []deviceClaim, r record) error {
	if len(claims) == 0 {
		return nil
	}
	dir := filepath.Join(runDir, "shared-devices")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("claiming the shared devices: %w", err)
	}
	unlock, err := durable.LockDir(ctx, dir)
	if err != nil {
		return fmt.Errorf("claiming the shared devices: %w", err)
	}
	defer unlock()
	raw, err := json.Marshal(r)
	if err != nil {
		return err
	}
	for _, claim := range claims {
		file := filepath.Join(dir, url.PathEscape(claim.id))
		if holder := liveClaimant(file); holder != "" && holder != r.ID {
			return resourcetype.Unmet(model.PreconditionStorage, fmt.Errorf("container %s on this host already has %s: reservations belong to "+
				"the host, so containers that share a device must run on different hosts", holder, claim.path))
		}
		if err := os.WriteFile(file, raw, 0o600); err != nil {
			return fmt.Errorf("claiming %s: %w", claim.path, err)
		}
	}
	return nil
}

// liveClaimant returns the ID of the running container that a claim names, or "". A container whose claim was not written completely
// has never started.
func liveClaimant(file string) string {
	var r record
	raw, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(raw, &r) != nil {
		return ""
	}
	proc, err := hold(r)
	if err != nil {
		return ""
	}
	defer proc.Close()
	if proc.Ended() {
		return ""
	}
	return r.ID
}
