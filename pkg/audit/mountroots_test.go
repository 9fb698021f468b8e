package audit

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestSharedMountRootMayHaveOtherMounts(t *testing.T) {
	cluster := &v1alpha1.Cluster{}
	cluster.Spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{MountRoots: []string{"/srv", "/srv/quorate"}}}
	typespec.ShareMountRoots(cluster, "/srv")
	s := &scene{Look: &Look{Objects: &snapshot.Objects{Cluster: cluster}}}
	if s.keptForDisks("/srv/backups") || !s.keptForDisks("/srv/quorate/gone") {
		t.Error("only /srv/quorate is kept for the cluster's disks")
	}
}
