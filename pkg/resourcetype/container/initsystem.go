package container

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"time"

	"github.com/containerd/containerd/v2/core/containers"
	"github.com/containerd/containerd/v2/pkg/oci"
	specs "github.com/opencontainers/runtime-spec/specs-go"
	"golang.org/x/sys/unix"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/cgroup"
)

const (
	defaultInit = "/sbin/init"
	// haltSignal is the C library's SIGRTMIN+3, on which systemd stops all units and exits.
	haltSignal = unix.Signal(34 + 3)
	// haltTimeout leaves room for one unit that uses up systemd's default of 90 s.
	haltTimeout = 100 * time.Second
)

// limitFiles are the files of the container's own cgroup that hold its limits and its share of the host. An init
// system needs only cgroup.procs and cgroup.subtree_control there.
var limitFiles = []string{
	"cpu.max", "cpu.max.burst", "cpu.weight", "cpu.weight.nice", "io.max", "io.weight",
	"memory.max", "memory.swap.max", "memory.min", "memory.low", "pids.max",
}

// withInit provides what systemd's "Container Interface" asks for, without further capabilities. own is the path of
// the container's cgroup on the host.
func withInit(own string) oci.SpecOpts {
	return func(_ context.Context, _ oci.Client, _ *containers.Container, s *oci.Spec) error {
		s.Process.Env = append(s.Process.Env, "container=quorate")
		s.Process.NoNewPrivileges = false // a server has su, sudo and mail; the bounding set still confines them
		s.Linux.Namespaces = append(s.Linux.Namespaces, specs.LinuxNamespace{Type: specs.CgroupNamespace})
		s.Mounts = append(s.Mounts, ownCgroupMount(own), specs.Mount{
			Destination: "/run/lock", Source: "tmpfs", Type: "tmpfs",
			Options: []string{"nosuid", "nodev", "noexec", "mode=1777", "size=5m"},
		})
		// Without CAP_SYS_ADMIN, the container cannot remove these read-only mounts.
		for _, file := range limitFiles {
			s.Linux.ReadonlyPaths = append(s.Linux.ReadonlyPaths, path.Join(cgroup.Hierarchies, file))
		}
		return nil
	}
}

// ownCgroupMount shows a container its own cgroup as the whole hierarchy.
func ownCgroupMount(own string) specs.Mount {
	return specs.Mount{
		Destination: cgroup.Hierarchies, Source: own, Type: "bind",
		Options: []string{"bind", "rprivate", "nosuid", "nodev", "noexec", "rw"},
	}
}

// checkCgroupNamespace requires that the runtime has created the first process in the container's cgroup. Otherwise
// its cgroup namespace has another root than the mount, and the init system would not find its own cgroup.
func checkCgroupNamespace(cg *cgroup.Cgroup, pid int) error {
	inside, err := cg.Has(pid)
	if err != nil || inside {
		return err
	}
	return fmt.Errorf("container.init: the runtime has not created the container in %s: "+
		"use runc 1.1 or later, or boot the host with cgroup v2", cg.Path())
}

// stopOf returns the container's settings for a graceful stop, or nil for the defaults.
func stopOf(p *v1alpha1.Container) *v1alpha1.Stop {
	if !p.Init {
		return p.Stop
	}
	stop := *cmp.Or(p.Stop, &v1alpha1.Stop{})
	stop.Timeout = cmp.Or(stop.Timeout, &metav1.Duration{Duration: haltTimeout})
	return &stop
}
