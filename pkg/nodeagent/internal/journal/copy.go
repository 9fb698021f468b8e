package journal

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// backupRest replaces copyRest without autonomy. The copy then serves only to rebuild a lost API.
const backupRest = timing.BackupRest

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
