package journal

import (
	"errors"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// backupRest replaces copyRest without autonomy. The copy then serves only to rebuild a lost API.
	backupRest = timing.BackupRest
	// PreviousSuffix is added to the name of the file that has the last copy from before objects were deleted, or the Cluster was
	// created again.
	PreviousSuffix = ".previous"
	// deletionsGap is the pause after which a deletion no longer belongs to those before it.
	deletionsGap = timing.DeletionsGap
)

// keepReplacedCopy keeps the file under another name if next is from a new Cluster object. When no group runs, the manager takes the
// hosts over after a loss of etcd without a recovery, and the old copy may be the only record of the groups. The same
// holds when a series of deletions begins, as when the CRDs are deleted.
func (j *Journal) keepReplacedCopy(next *autonomy.State) {
	before := j.loop.saved
	if next == nil || next.Copy == nil || next.Copy.Cluster == nil || before == nil || before.Copy == nil || before.Copy.Cluster == nil {
		return
	}
	switch {
	case before.Copy.Cluster.UID != next.Copy.Cluster.UID:
		if !j.loop.keptForLoss {
			j.keepPrevious()
		}
		j.loop.deletingUntil = 0
		j.loop.keptForLoss = false
	case hasFewer(next.Copy, before.Copy):
		j.keepPrevious()
	}
}

// noteCluster keeps the copy when the Cluster vanishes from the API cache, which ends the copying.
func (j *Journal) noteCluster(present bool) {
	if j.loop.sawCluster && !present {
		j.keepPrevious()
		j.loop.keptForLoss = true
	}
	j.loop.sawCluster = present
}

// keepPrevious keeps the stored copy, unless the current series of deletions has already damaged it.
func (j *Journal) keepPrevious() {
	now, saved := j.cfg.Clock.Now(), j.loop.saved
	begins := now >= j.loop.deletingUntil
	j.loop.deletingUntil = now + deletionsGap
	if !begins || saved == nil || saved.Copy == nil || saved.Copy.Cluster == nil {
		return
	}
	if !HasOwnGroups(saved.Copy) || slices.Min(census(saved.Copy)) == 0 {
		return
	}
	if err := j.cfg.Disk.KeepCopy(PreviousSuffix); err != nil {
		j.cfg.Log.Error(err, "Failed to keep the copy of the previous Cluster's objects")
	}
}

// census counts the objects of each kind that are not being deleted.
func census(c *replica.Copy) []int {
	quorums := 0
	if c.Quorum != nil {
		quorums = staying(c.Quorum)
	}
	return []int{staying(c.Cluster), quorums, staying(c.Nodes...), staying(c.Groups...), staying(c.Resources...)}
}

func staying[T metav1.Object](objects ...T) (count int) {
	for _, o := range objects {
		if o.GetDeletionTimestamp() == nil {
			count++
		}
	}
	return count
}

func hasFewer(next, before *replica.Copy) bool {
	return !slices.EqualFunc(census(next), census(before), func(now, earlier int) bool { return now >= earlier })
}

// HasOwnGroups reports whether a copy has a group other than the core group.
func HasOwnGroups(c *replica.Copy) bool {
	return slices.ContainsFunc(c.Groups, func(g *v1alpha1.ResourceGroup) bool { return snapshot.CoreOf(g) == "" })
}

// writeCopy writes a newer copy of the API server's objects in the background. It begins no write while the state directory is
// reported as not writable: that report itself changes the copy, and an agent cannot exit while a write hangs.
func (j *Journal) writeCopy(s *autonomy.State) {
	if slices.ContainsFunc(j.cfg.Problems.List(), func(p v1alpha1.AgentProblem) bool { return p.Reason == v1alpha1.ProblemStateNotWritable }) {
		j.notWritten(errors.New("the state directory is not writable"))
		return
	}
	j.store.later(s)
}

// copyPause is the shortest time between two reads of the API cache while no session needs them.
func (j *Journal) copyPause() time.Duration {
	if j.loop.config.Decides {
		return copyRest
	}
	return backupRest
}

// DecodeCopy returns the cluster's objects from the content of the journal's file or of the witness.
func DecodeCopy(raw []byte) (*replica.Copy, error) {
	raw, _, _ = splitDeposits(raw) // only the objects matter here
	state, err := decodeJournal(raw)
	if err != nil {
		return nil, err
	}
	objects := state.Copy
	if objects == nil {
		if _, objects, err = decodeKept(raw); err != nil {
			return nil, err
		}
	}
	switch {
	case objects.Cluster == nil:
		return nil, errors.New("it has no Cluster")
	case len(objects.Groups) > 0 && len(objects.Resources) == 0:
		return nil, errors.New("it has groups but no Resources, which are left out when they do not fit on the witness")
	}
	return objects, nil
}
