package typespec

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// sharedMountRoots is an annotation of the Cluster with one path on each line.
const sharedMountRoots = "audit.quorate.io/shared-mount-roots"

// SharedMountRoots returns the mount roots that are allowed only as the parent of a mount point, such as /var/lib.
// The host may have mounts of its own there.
func SharedMountRoots(c *v1alpha1.Cluster) []string {
	return strings.FieldsFunc(c.Annotations[sharedMountRoots], func(r rune) bool { return r == '\n' })
}

// ShareMountRoots adds to the SharedMountRoots.
func ShareMountRoots(c *v1alpha1.Cluster, roots ...string) {
	if all := append(SharedMountRoots(c), roots...); len(all) > 0 {
		slices.Sort(all)
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, sharedMountRoots, strings.Join(slices.Compact(all), "\n"))
	}
}
