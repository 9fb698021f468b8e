package container

import (
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"

	"github.com/opencontainers/selinux/go-selinux"
	"github.com/opencontainers/selinux/go-selinux/label"
)

// seLinuxLabels are those of a container's processes and of its own files. Both are empty for the runtime's own domain.
type seLinuxLabels struct{ process, files string }

// seLinuxLabelsFor returns the policy's labels for containers, or an error if they would lock the container out of a
// mount. It never relabels data: that could outlast a failover, and lock other services out.
func seLinuxLabelsFor(namespace string, mounts []bind, hasInit bool) (seLinuxLabels, error) {
	if !selinux.GetEnabled() {
		return seLinuxLabels{}, nil
	}
	process, files, err := label.InitLabels(nil)
	if err != nil {
		return seLinuxLabels{}, err
	}
	selinux.ReleaseLabel(process)
	if hasInit {
		process = strings.Replace(process, ":container_t:", ":container_init_t:", 1) // it may write to its cgroups
	}
	level := levelOf(namespace)
	labels := seLinuxLabels{process: atLevel(process, level), files: atLevel(files, level)}
	if err := selinux.SecurityCheckContext(labels.process); err != nil {
		return seLinuxLabels{}, fmt.Errorf("the policy has no type for containers: install container-selinux: %w", err)
	}
	shared := atLevel(files, "s0")
	for _, m := range mounts {
		have, _ := selinux.FileLabel(m.source)
		isNew := strings.Contains(have, ":unlabeled_t:") && isEmpty(m.source)
		if isNew && selinux.SetFileLabel(m.source, shared) == nil {
			continue
		}
		if !slices.Contains([]string{withoutUser(shared), withoutUser(labels.files)}, withoutUser(have)) {
			return seLinuxLabels{}, fmt.Errorf("the mount %s has the label %q: run chcon -R %s on its directory",
				m.target, have, shared)
		}
	}
	return labels, nil
}

// levelOf returns a namespace's pair of categories. It is the same on every host and at every start, because files
// inherit it.
func levelOf(namespace string) string {
	const half = 512
	sum := crc32.ChecksumIEEE([]byte(namespace))
	return fmt.Sprintf("s0:c%d,c%d", sum%half, half+sum/half%half)
}

func atLevel(context, level string) string {
	parts := strings.SplitN(context, ":", 4)
	return strings.Join(parts[:min(len(parts), 3)], ":") + ":" + level
}

func withoutUser(context string) string {
	_, rest, _ := strings.Cut(context, ":")
	return rest
}

func isEmpty(path string) bool {
	dir, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = dir.Close() }()
	names, _ := dir.Readdirnames(2)
	return len(names) == 0 || slices.Equal(names, []string{"lost+found"})
}
