package snapshot

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
)

// Migration returns what a planned move does to a running resource, and how long the copy of its memory may take.
func Migration(r *v1alpha1.Resource) (v1alpha1.MigrationPolicy, time.Duration) {
	m := typespec.MigrationOf(&r.Spec)
	return m.Policy, m.Timeout
}

// addMigrationFacts says whether the group has a guest. MovesLive stays set while the guest's status passes through
// Offline at the end of a migration, because policy must not cancel the hand-over then (O71).
func addMigrationFacts(group *model.Group, resources []*v1alpha1.Resource) {
	for _, r := range resources {
		policy, _ := Migration(r)
		down := r.Spec.DesiredState == v1alpha1.DesiredOffline || r.Status.State == v1alpha1.ResourceFailed
		if policy == v1alpha1.MigrationRestart || down {
			continue
		}
		group.MovesLive = true
		group.MustMoveLive = policy == v1alpha1.MigrationLive && r.Status.State != v1alpha1.ResourceOffline
	}
}
