package adopt

import (
	"fmt"
	"path"
	"slices"
	"strings"

	specs "github.com/opencontainers/runtime-spec/specs-go"

	"github.com/quorate/quorate/api/v1alpha1"
)

var (
	// kernelMounts are those that every container gets from the runtime.
	kernelMounts = []string{"/proc", "/dev", "/dev/pts", "/dev/shm", "/dev/mqueue", "/sys", "/sys/fs/cgroup", "/run"}
	// initMounts are those that clients add for systemd.
	initMounts = []string{"/run/lock", "/tmp", "/var/log/journal", "/var/lib/journal"}
	// hostFiles describe the host. The agent provides those of the host that runs the container.
	hostFiles = []string{"/etc/hosts", "/etc/resolv.conf", "/etc/hostname"}
	// liveTrees connect a container to its host, which a copy cannot do.
	liveTrees = []string{"/proc", "/sys", "/dev", "/run"}
	// systemDirectories belong to the host, not to one container.
	systemDirectories = []string{"/", "/boot", "/etc", "/home", "/usr", "/usr/lib", "/var", "/var/lib", "/var/log"}
)

func isBind(m specs.Mount) bool {
	return m.Type == "bind" || slices.Contains(m.Options, "bind") || slices.Contains(m.Options, "rbind")
}

// within reports whether a path is a directory, or below it.
func within(name, directory string) bool { return strings.HasPrefix(name+"/", directory+"/") }

func (t *translation) translateMounts() {
	readOnly := t.Spec.Root != nil && t.Spec.Root.Readonly
	t.container.Mounts = []v1alpha1.ContainerMount{{SubPath: t.root(), Path: "/", ReadOnly: readOnly}}
	for _, m := range t.Spec.Mounts {
		target := path.Clean(m.Destination)
		switch {
		case t.container.Init && within(target, "/sys/fs/cgroup"):
		case isBind(m) && slices.Contains(hostFiles, target):
		case isBind(m):
			t.translateBind(t.sources[m.Source], target, slices.Contains(m.Options, "ro"))
		case slices.Contains(kernelMounts, target), t.container.Init && slices.Contains(initMounts, target):
		default:
			t.refuse("the %s mount on %s", m.Type, target)
		}
	}
	for _, file := range t.files {
		covers := func(m v1alpha1.ContainerMount) bool { return within(file.to, m.Path) }
		if slices.ContainsFunc(t.container.Mounts[1:], covers) || within(file.to, "/run") || within(file.to, "/dev") {
			t.refuse("the file %s, which is mounted inside another mount", file.to)
		}
	}
}

func (t *translation) translateBind(from source, target string, readOnly bool) {
	isLive := slices.ContainsFunc(liveTrees, func(tree string) bool { return within(from.path, tree) })
	overlaps := func(other copied) bool { return within(other.from, from.path) || within(from.path, other.from) }
	switch {
	case from.unfit != "":
		t.refuse("the mount on %s: %s", target, from.unfit)
	case isLive || slices.Contains(systemDirectories, from.path):
		t.refuse("the mount of the host's own %s on %s", from.path, target)
	case slices.ContainsFunc(slices.Concat(t.volumes, t.files), overlaps):
		t.refuse("the mount of %s on %s, which shares files with another mount", from.path, target)
	case from.isDir:
		subPath := path.Join(t.directory, fmt.Sprintf("mount-%d", len(t.volumes)+1))
		t.volumes = append(t.volumes, copied{from: from.path, to: subPath, readOnly: readOnly})
		mount := v1alpha1.ContainerMount{SubPath: subPath, Path: target, ReadOnly: readOnly}
		t.container.Mounts = append(t.container.Mounts, mount)
	default:
		t.files = append(t.files, copied{from: from.path, to: target, readOnly: readOnly})
	}
}
