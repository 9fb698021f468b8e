package scripted

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/api/v1alpha1"
)

// sharedTypes are file systems that several hosts can mount at once. Those of FUSE count as well.
var sharedTypes = []string{"nfs", "nfs4", "cifs", "smb3", "ceph", "gfs2", "ocfs2", "lustre", "gpfs", "9p", "virtiofs", "fuse"}

// NamesSharedPath reports whether a parameter is a path on a file system that other hosts may have mounted. A health check that
// reads its state there may describe another host's copy. It does not touch the paths, whose storage may hang.
func NamesSharedPath(parameters []v1alpha1.NameValue) (bool, error) {
	mounts, err := mountinfo.GetMounts(nil)
	if err != nil {
		return false, fmt.Errorf("reading the mounts: %w", err)
	}
	return slices.ContainsFunc(parameters, func(p v1alpha1.NameValue) bool { return onShared(p.Value, mounts) }), nil
}

func onShared(path string, mounts []*mountinfo.Info) bool {
	var holder mountinfo.Info
	for _, m := range mounts {
		below := strings.HasPrefix(filepath.Clean(path)+"/", strings.TrimSuffix(m.Mountpoint, "/")+"/")
		if below && len(m.Mountpoint) >= len(holder.Mountpoint) {
			holder = *m
		}
	}
	kind, _, _ := strings.Cut(holder.FSType, ".")
	return slices.Contains(sharedTypes, kind)
}

// SameValues reports whether two resources agree in all the named parameters. If those identify the service, a health check of one
// cannot tell it from the other.
func SameValues(names []string, a, b []v1alpha1.NameValue) bool {
	value := func(parameters []v1alpha1.NameValue, name string) string {
		if i := slices.IndexFunc(parameters, func(p v1alpha1.NameValue) bool { return p.Name == name }); i >= 0 {
			return parameters[i].Value
		}
		return ""
	}
	return !slices.ContainsFunc(names, func(name string) bool { return value(a, name) != value(b, name) })
}
