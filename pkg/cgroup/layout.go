package cgroup

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// Hierarchies is where every host has its control groups: the one hierarchy of version 2, or a directory for each of version 1.
const Hierarchies = "/sys/fs/cgroup"

// ownMount is where version 2 is mounted on a host that has version 1 alone. It has no controllers there, and takes none from anybody.
const ownMount = "/run/quorate-cgroup2"

// Unified says that this host has control groups of version 2 alone. Otherwise its controllers are those of version 1.
func Unified() bool { return isVersion2(Hierarchies) }

func isVersion2(dir string) bool {
	var st unix.Statfs_t
	return unix.Statfs(dir, &st) == nil && st.Type == unix.CGROUP2_SUPER_MAGIC
}

// Top is where this host's hierarchy of version 2 is, or will be after Provide.
func Top() string {
	for _, dir := range []string{Hierarchies, Hierarchies + "/unified"} {
		if isVersion2(dir) {
			return dir
		}
	}
	return ownMount
}

// Provide mounts version 2 for a control group below Top, if the host has not. It stays until the next boot: what runs outlives the agent.
func Provide(path string) error {
	if !strings.HasPrefix(path, ownMount+"/") || isVersion2(ownMount) {
		return nil
	}
	err := os.MkdirAll(ownMount, 0o755)
	if err == nil {
		err = unix.Mount("cgroup2", ownMount, "cgroup2", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "")
	}
	if err != nil {
		return fmt.Errorf("mounting cgroup2 on %s, since the host has none in %s: %w", ownMount, Hierarchies, err)
	}
	return nil
}
