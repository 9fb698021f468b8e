package journal

import (
	"errors"
	"time"

	"github.com/quorate/quorate/pkg/replica"
)

// backupRest replaces copyRest without autonomy. The copy then serves only to rebuild a lost API.
const backupRest = 10 * time.Second

// copyPause is the shortest time between two reads of the API cache while no session needs them.
func (j *Journal) copyPause() time.Duration {
	if j.loop.config.Decides {
		return copyRest
	}
	return backupRest
}

// DecodeCopy returns the cluster's objects from the content of the journal's file or of the witness.
func DecodeCopy(raw []byte) (*replica.Copy, error) {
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
