package journal

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/replica"
)

// PreviousSuffix is added to the name of the file that has the last copy from before objects were deleted, or the Cluster was
// created again.
const PreviousSuffix = ".previous"

// deletionSeries is a run of deletions that follow each other within timing.DeletionsGap.
type deletionSeries struct {
	endsAt time.Duration
	// kept is the content of the previous copy, or nil if this series has kept none.
	kept *replica.Copy
}

// expire releases the copy of a series that has ended.
func (s *deletionSeries) expire(now time.Duration) {
	if now >= s.endsAt {
		s.kept = nil
	}
}

// keepReplacedCopy keeps the file under another name if next is from a new Cluster object. When no group runs, the manager takes the
// hosts over after a loss of etcd without a recovery, and the old copy may be the only record of the groups. The same
// holds when objects are deleted, as when the CRDs are deleted.
func (j *Journal) keepReplacedCopy(next *autonomy.State) {
	j.loop.deletions.expire(j.cfg.Clock.Now())

	before := j.loop.saved
	if !hasCluster(before) || !hasCluster(next) {
		return
	}
	switch {
	case before.Copy.Cluster.UID != next.Copy.Cluster.UID:
		if !j.loop.keptForLoss {
			j.keepPrevious()
		}
		j.loop.deletions = deletionSeries{}
		j.loop.keptForLoss = false
	case hasDeletions(before.Copy, next.Copy):
		j.keepPrevious()
	}
}

func hasCluster(s *autonomy.State) bool { return s != nil && s.Copy != nil && s.Copy.Cluster != nil }

// noteCluster keeps the copy when the Cluster vanishes from the API cache, which ends the copying.
func (j *Journal) noteCluster(present bool) {
	if j.loop.sawCluster && !present {
		j.keepPrevious()
		j.loop.keptForLoss = true
	}
	j.loop.sawCluster = present
}

// keepPrevious preserves the stored objects before a deletion removes some of them. The first deletion of a series keeps
// the whole file. A later one must not replace that, so it adds the objects that have been created since.
func (j *Journal) keepPrevious() {
	now := j.cfg.Clock.Now()
	series := &j.loop.deletions
	series.expire(now)
	series.endsAt = now + timing.DeletionsGap

	saved := j.loop.saved
	switch {
	case !hasCluster(saved):
	case series.kept != nil:
		if extended := withNewObjects(series.kept, saved.Copy); extended != nil {
			series.kept = extended
			j.previous.later(&autonomy.State{Copy: extended})
		}
	case isWorthKeeping(saved.Copy):
		series.kept = saved.Copy
		if err := j.cfg.Disk.KeepCopy(PreviousSuffix); err != nil {
			j.previousNotKept(err)
		}
	}
}

func (j *Journal) previousNotKept(err error) {
	j.cfg.Log.Error(err, "Failed to keep the copy of the previous Cluster's objects")
}

// isWorthKeeping is false for a copy that has lost all objects of a kind, or all groups of users. It must not replace a better one.
func isWorthKeeping(c *replica.Copy) bool {
	hasEveryKind := stays(c.Cluster) && hasQuorumConfig(c) && anyStays(c.Nodes) && anyStays(c.Groups) && anyStays(c.Resources)
	return hasEveryKind && HasOwnGroups(c)
}

func stays[T metav1.Object](o T) bool { return o.GetDeletionTimestamp() == nil }

func anyStays[T metav1.Object](objects []T) bool { return slices.ContainsFunc(objects, stays) }

func hasQuorumConfig(c *replica.Copy) bool { return c.Quorum != nil && stays(c.Quorum) }

// hasDeletions reports whether an object has been deleted between two copies of one Cluster.
func hasDeletions(before, next *replica.Copy) bool {
	lostCluster := stays(before.Cluster) && !stays(next.Cluster)
	lostQuorum := hasQuorumConfig(before) && (!hasQuorumConfig(next) || before.Quorum.UID != next.Quorum.UID)
	return lostCluster || lostQuorum ||
		anyDeleted(before.Nodes, next.Nodes) || anyDeleted(before.Groups, next.Groups) || anyDeleted(before.Resources, next.Resources)
}

// anyDeleted compares identities, because counting would miss a deletion that comes together with a creation.
func anyDeleted[T metav1.Object](before, next []T) bool {
	unchanged := func(a, b T) bool { return a.GetUID() == b.GetUID() && stays(a) == stays(b) }
	if slices.EqualFunc(before, next, unchanged) {
		return false // the usual case needs no map
	}

	staying := map[types.UID]bool{}
	for _, o := range next {
		staying[o.GetUID()] = stays(o)
	}
	return slices.ContainsFunc(before, func(o T) bool { return stays(o) && !staying[o.GetUID()] })
}

// withNewObjects returns kept together with the objects that only current has, or nil if there are none.
func withNewObjects(kept, current *replica.Copy) *replica.Copy {
	extended := *kept
	extended.Nodes = withNewNames(kept.Nodes, current.Nodes)
	extended.Groups = withNewNames(kept.Groups, current.Groups)
	extended.Resources = withNewNames(kept.Resources, current.Resources)

	if len(extended.Nodes) == len(kept.Nodes) && len(extended.Groups) == len(kept.Groups) && len(extended.Resources) == len(kept.Resources) {
		return nil
	}
	return &extended
}

// withNewNames adds the objects whose names kept lacks. If a deleted object was created again, as GitOps tools do, the
// original stays, because the hosts know their data by its identity.
func withNewNames[T metav1.Object](kept, current []T) []T {
	byName := func(a, b T) int {
		return cmp.Or(cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
	}

	all := slices.Concat(kept, current)
	slices.SortStableFunc(all, byName)
	return slices.CompactFunc(all, func(a, b T) bool { return byName(a, b) == 0 })
}
