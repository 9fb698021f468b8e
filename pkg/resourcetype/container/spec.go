package container

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"strings"

	containerd "github.com/containerd/containerd/v2/client"
	"github.com/containerd/containerd/v2/contrib/seccomp"
	"github.com/containerd/containerd/v2/core/containers"
	"github.com/containerd/containerd/v2/pkg/oci"
	specs "github.com/opencontainers/runtime-spec/specs-go"

	"github.com/quorate/quorate/pkg/cgroup"
)

// resolverFile names the host's name servers. With systemd-resolved that is itself, and upstreamFile has those that it asks.
const resolverFile, upstreamFile = "/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"

// specOf is the OCI specification of a plan: containerd's defaults, the image's configuration, then what the plan says.
func specOf(p *plan, image containerd.Image) ([]oci.SpecOpts, error) {
	opts := []oci.SpecOpts{fromImage(image, p), oci.WithEnv(p.env), oci.WithCgroup(p.cgroup), oci.WithDroppedCapabilities(p.dropped)}
	opts = append(opts, p.confinement.apply)
	if p.node != nil {
		opts = append(opts, p.node.apply)
	}
	if p.init {
		opts = append(opts, withInit(p.hostCgroup))
	}
	hostName := p.hostName
	if root := p.root(); root != nil {
		opts = append(opts, withRoot(*root))
		hostName = cmp.Or(hostName, hostNameIn(root.source))
	}
	opts = append(opts, resources(p.limits), seccomp.WithDefaultProfile(), oci.WithMounts(bindMounts(p.mounts)))
	if hostName != "" {
		opts = append(opts, oci.WithHostname(hostName))
	}
	if !p.ownNetwork {
		opts = append(opts, oci.WithHostNamespace(specs.NetworkNamespace))
	}
	files, err := hostFiles(p)
	if err != nil {
		return nil, err
	}
	opts = append(opts, oci.WithMounts(files))
	for _, device := range p.devices {
		opts = append(opts, oci.WithDevices(device, device, "rwm"))
	}
	if p.node != nil {
		opts = append(opts, refuseWatchdogs)
	}
	return opts, nil
}

// hostFiles are the mounts that give the container the host's name resolution.
func hostFiles(p *plan) (mounts []specs.Mount, err error) {
	resolvers := resolverFile
	if p.ownNetwork {
		resolvers = reachable(resolverFile, upstreamFile)
	}
	for target, source := range map[string]string{"/etc/hosts": "/etc/hosts", resolverFile: resolvers} {
		_, err := os.Stat(source)
		if errors.Is(err, fs.ErrNotExist) || p.keepsOwn(target) {
			continue
		}
		if err != nil {
			return nil, err
		}
		mounts = append(mounts, specs.Mount{Destination: target, Type: "bind", Source: source, Options: []string{"rbind", "ro"}})
	}
	return mounts, nil
}

// withRoot names the root file system by its path. The runtime then mounts it only in the container's namespace, so
// the disk is free as soon as the container's processes are gone, even while containerd is down.
func withRoot(root bind) oci.SpecOpts {
	return func(_ context.Context, _ oci.Client, _ *containers.Container, s *oci.Spec) error {
		s.Root = &specs.Root{Path: root.source, Readonly: root.readOnly}
		return nil
	}
}

// reachable is the file with name servers that can be asked from another network than the host's: not the first one, if those listen on the host's
// loopback address alone and there is a second one, with the servers that they ask themselves.
func reachable(file, upstream string) string {
	raw, err := os.ReadFile(file)
	if err != nil {
		return file
	}
	for line := range strings.Lines(string(raw)) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "nameserver" {
			if ip, err := netip.ParseAddr(words[1]); err != nil || !ip.IsLoopback() {
				return file
			}
		}
	}
	if _, err := os.Stat(upstream); err != nil {
		return file
	}
	return upstream
}

func bindMounts(all []bind) []specs.Mount {
	var mounts []specs.Mount
	for _, b := range all {
		if b.isRoot() {
			continue
		}
		rw := "rw"
		if b.readOnly {
			rw = "ro"
		}
		// Nothing that is mounted on the host later appears in it, and no file of a disk is a device or gives rights.
		mounts = append(mounts, specs.Mount{
			Destination: b.target, Source: b.source, Type: "bind", Options: []string{"bind", "rprivate", "nosuid", "nodev", rw},
		})
	}
	return mounts
}

// resources replaces containerd's default share of processor time, which needs a controller that the host may not have.
func resources(l cgroup.Limits) oci.SpecOpts {
	return func(_ context.Context, _ oci.Client, _ *containers.Container, s *oci.Spec) error {
		r := s.Linux.Resources
		r.CPU = nil
		if l.MilliCPU > 0 {
			period, quota := uint64(cgroup.CPUPeriod), l.CPUQuota()
			r.CPU = &specs.LinuxCPU{Period: &period, Quota: &quota}
		}
		if l.Memory > 0 {
			r.Memory = &specs.LinuxMemory{Limit: &l.Memory}
			if swapCounted() {
				r.Memory.Swap = &l.Memory
			}
		}
		if l.Processes > 0 {
			r.Pids = &specs.LinuxPids{Limit: &l.Processes}
		}
		return nil
	}
}

// swapCounted says whether this kernel bounds swap for control groups; to ask one that does not would be an error.
func swapCounted() bool {
	if cgroup.Unified() {
		_, err := os.Stat("/proc/swaps")
		return err == nil
	}
	_, err := os.Stat(cgroup.Hierarchies + "/memory/memory.memsw.limit_in_bytes")
	return err == nil
}
