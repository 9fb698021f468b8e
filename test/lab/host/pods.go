package host

import (
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	cgroupMount = "/sys/fs/cgroup"
	// unifiedMount is where systemd mounts the unified hierarchy beside those of version 1.
	unifiedMount = cgroupMount + "/unified"
)

// settings of the kernel are written by every kubelet as it starts. They are the machine's, so a host has copies.
var settings = []string{
	"vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops", "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes",
}

func copySettings(root string, spec *Spec) error {
	if spec.Pods == nil {
		return nil
	}
	for _, name := range settings {
		target := filepath.Join("/proc/sys", name)
		content, err := os.ReadFile(target)
		if err != nil {
			continue // a kernel without it
		}
		source := filepath.Join(root, "/run", ".lab-"+strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(source, content, 0o644); err != nil {
			return err
		}
		if err := bind(root, Bind{Source: source, Target: target}); err != nil {
			return err
		}
	}
	return nil
}

// mountForPods lays the control groups out as the machine does, each hierarchy beginning with the host's own group.
func mountForPods(root string, spec *Spec) error {
	if len(spec.Pods.Hierarchies) == 0 {
		return bind(root, Bind{Source: spec.CgroupDir, Target: cgroupMount})
	}
	if err := mount("tmpfs", filepath.Join(root, cgroupMount), "tmpfs", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "mode=755"); err != nil {
		return err
	}
	links := map[string]string{"quorate": "unified/quorate"} // where it is on every other host
	for name, dir := range spec.Pods.Hierarchies {
		if err := bind(root, Bind{Source: dir, Target: filepath.Join(cgroupMount, name)}); err != nil {
			return err
		}
		for controller := range strings.SplitSeq(name, ",") {
			if controller != name {
				links[controller] = name
			}
		}
	}
	for name, target := range links {
		if err := os.Symlink(target, filepath.Join(root, cgroupMount, name)); err != nil {
			return err
		}
	}
	return bind(root, Bind{Source: spec.CgroupDir, Target: unifiedMount})
}

// joinGroups moves this process into the host's cgroup in every hierarchy. It returns the mount of the unified one.
func joinGroups(p *Pods) (unified string, err error) {
	if p == nil || len(p.Hierarchies) == 0 {
		return cgroupMount, joinGroup(cgroupMount)
	}
	for name := range p.Hierarchies {
		if err := joinGroup(filepath.Join(cgroupMount, name)); err != nil {
			return "", err
		}
	}
	return unifiedMount, joinGroup(unifiedMount)
}

func joinGroup(dir string) error {
	return os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte("0"), 0)
}
