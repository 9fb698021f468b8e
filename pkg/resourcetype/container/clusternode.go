package container

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"uuid"

	"github.com/containerd/containerd/v2/core/containers"
	"github.com/containerd/containerd/v2/pkg/oci"
	specs "github.com/opencontainers/runtime-spec/specs-go"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/containerinit"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/watchdog"
)

// Device numbers, from the kernel's devices.txt.
const (
	loopMajor        = 7
	miscMajor        = 10
	loopControlMinor = 237
)

// resetStatus is the exit status of a container after reboot(2): the kernel reports that its first process was killed by SIGHUP.
const resetStatus = 128 + uint32(unix.SIGHUP)

const bootIDFile = "/proc/sys/kernel/random/boot_id"

// agentCapabilities are what an agent needs in addition to a container's default capabilities.
var agentCapabilities = []struct {
	name   string
	number uintptr
}{
	{"CAP_SYS_ADMIN", unix.CAP_SYS_ADMIN},       // mounts, loop devices, NVMe reservations
	{"CAP_SYS_RAWIO", unix.CAP_SYS_RAWIO},       // SCSI reservations
	{"CAP_NET_ADMIN", unix.CAP_NET_ADMIN},       // virtual IPs and the address guard
	{"CAP_SYS_BOOT", unix.CAP_SYS_BOOT},         // reboot(2), which ends only the container's PID namespace
	{"CAP_SYS_PTRACE", unix.CAP_SYS_PTRACE},     // finding the holders of a mount
	{"CAP_SYS_NICE", unix.CAP_SYS_NICE},         // the priority of the agent and the guardian
	{"CAP_IPC_LOCK", unix.CAP_IPC_LOCK},         // their locked memory
	{"CAP_SYS_RESOURCE", unix.CAP_SYS_RESOURCE}, // their OOM scores, and growing ext4

	{"CAP_DAC_READ_SEARCH", unix.CAP_DAC_READ_SEARCH}, // open_by_handle_at(2), for NFS shares
}

// clusterNode is the part of a plan that lets the container be a node of another cluster (rule O38).
type clusterNode struct {
	// cgroup is the container's cgroup, as a path on the host.
	cgroup string
	// devices are the nodes of the shared block devices.
	devices []specs.LinuxDevice
	// claims name the shared devices, which only one container of a host may have.
	claims []deviceClaim
}

// apply extends the OCI specification. It must run before the seccomp profile is generated, which depends on the capabilities.
func (n *clusterNode) apply(ctx context.Context, client oci.Client, c *containers.Container, s *oci.Spec) error {
	var granted []string
	for _, capability := range agentCapabilities {
		// The runtime fails if it is asked for a capability that the host withholds. The agent reports what it cannot do.
		if held, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, capability.number, 0, 0, 0); held == 1 {
			granted = append(granted, capability.name)
		}
	}
	s.Process.Env = append(s.Process.Env, containerinit.Marker)
	s.Mounts = append(s.Mounts, ownCgroupMount(n.cgroup))
	if cgroup.Unified() { // otherwise the runtime may root the namespace elsewhere
		s.Linux.Namespaces = append(s.Linux.Namespaces, specs.LinuxNamespace{Type: specs.CgroupNamespace})
	}
	// The agent creates the nodes of loop devices when it needs them.
	rules := []specs.LinuxDeviceCgroup{{Allow: true, Type: "b", Major: new(int64(loopMajor)), Access: "rwm"}}
	for _, d := range append(n.devices, deviceNode("/dev/loop-control", "c", miscMajor, loopControlMinor)) {
		s.Linux.Devices = append(s.Linux.Devices, d)
		rules = append(rules, specs.LinuxDeviceCgroup{Allow: true, Type: d.Type, Major: &d.Major, Minor: &d.Minor, Access: "rwm"})
	}
	s.Linux.Resources.Devices = append(s.Linux.Resources.Devices, rules...)
	return oci.WithAddedCapabilities(granted)(ctx, client, c, s)
}

func deviceNode(path, kind string, major, minor uint32) specs.LinuxDevice {
	return specs.LinuxDevice{Path: path, Type: kind, Major: int64(major), Minor: int64(minor), FileMode: new(fs.FileMode(0o600))}
}

// refuseWatchdogs fails if the specification gives the container a watchdog, under any name.
func refuseWatchdogs(_ context.Context, _ oci.Client, _ *containers.Container, s *oci.Spec) error {
	for _, d := range s.Linux.Devices {
		target, _ := os.Readlink(fmt.Sprintf("/sys/dev/char/%d:%d", d.Major, d.Minor))
		if d.Type == "c" && strings.HasPrefix(filepath.Base(target), "watchdog") {
			return fmt.Errorf("container.devices: %s is a watchdog, through which the container's agent would reset the host: remove it", d.Path)
		}
	}
	return nil
}

// boot prepares the container while its first process waits for the start.
func (n *clusterNode) boot(ctx context.Context, runDir string, r record) error {
	if err := claimDevices(ctx, runDir, n.claims, r); err != nil {
		return err
	}
	if err := delegate(n.cgroup, r.PID); err != nil {
		return fmt.Errorf("delegating the cgroup %s to the container: %w", n.cgroup, err)
	}
	return proc.InNamespaceOf(r.PID, "mnt", func() error {
		// The agent's write to the trigger fails at once, and it falls back to reboot(2).
		if err := cover(watchdog.SysRq, ""); err != nil && !errors.Is(err, errNothingToCover) {
			return err
		}
		return cover(bootIDFile, uuid.NewV4().String()+"\n")
	})
}

// delegate moves the first process to a leaf of the container's cgroup, because a cgroup with processes cannot pass controllers on, and
// enables the controllers for the agent's cgroups.
func delegate(path string, pid int) error {
	leaf := cgroup.At(filepath.Join(path, "init"))
	if err := leaf.Create(); err != nil {
		return err
	}
	if err := leaf.Add(pid); err != nil {
		return err
	}
	controllers, err := os.ReadFile(filepath.Join(path, "cgroup.controllers"))
	if err != nil {
		return err
	}
	for controller := range strings.FieldsSeq(string(controllers)) {
		// The kernel may refuse one, such as cpu with real-time processes. The agent reports a limit that it cannot enforce.
		_ = os.WriteFile(filepath.Join(path, "cgroup.subtree_control"), []byte("+"+controller), 0)
	}
	return nil
}

var errNothingToCover = errors.New("the kernel has no such file")

// cover mounts a read-only file over one in /proc. Runtimes refuse such mounts in a specification.
func cover(target, content string) error {
	if _, err := os.Stat(target); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("replacing %s in the container: %w", target, errNothingToCover)
	}
	source := "/dev/." + filepath.Base(target)
	err := os.WriteFile(source, []byte(content), 0o444) //nolint:gosec // every user may read the boot ID
	if err == nil {
		err = unix.Mount(source, target, "", unix.MS_BIND, "")
	}
	if err == nil {
		err = unix.Mount("", target, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
	}
	if err != nil {
		return fmt.Errorf("replacing %s in the container: %w", target, err)
	}
	return nil
}
