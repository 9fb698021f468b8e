package nodeagent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
	"github.com/quorate/quorate/pkg/nodeagent/internal/member"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/replica"
)

// BackupSource selects the copy of the cluster's objects that Backup reads.
type BackupSource string

// The copies that a host can read.
const (
	// BackupOfHost is the host's current copy.
	BackupOfHost BackupSource = "host"
	// BackupOfPrevious is the host's last copy from before objects were deleted, or the Cluster was created again.
	BackupOfPrevious BackupSource = "previous"
	// BackupOfWitness is the copy on the witness.
	BackupOfWitness BackupSource = "witness"
)

// Backup returns a backup file made from a copy of the cluster's objects. It needs neither a running agent nor the API server, and
// writes nothing.
func Backup(ctx context.Context, stateDir string, from BackupSource) ([]byte, error) {
	files := &state.Files{StateDir: stateDir}
	settings, err := files.LoadSettings()
	if err != nil {
		return nil, err
	}
	if settings == nil {
		return nil, fmt.Errorf("%s has no cluster settings: this host has not joined a cluster", stateDir)
	}
	var raw []byte
	saved := time.Now()
	source, path := "host "+settings.NodeName, files.StatePath(journal.FileName)
	switch from {
	case BackupOfWitness:
		source = "the witness"
		raw, err = member.ReadWitnessState(ctx, settings)
	case BackupOfPrevious:
		source += " (previous Cluster)" // scripts match this text, so it stands for deletions too
		raw, saved, err = readPrevious(path + journal.PreviousSuffix)
	default:
		raw, err = os.ReadFile(path)
	}
	if errors.Is(err, os.ErrNotExist) && from != BackupOfWitness || err == nil && len(raw) == 0 {
		return nil, fmt.Errorf("%s has no copy of the cluster's objects: use another host or a backup", source)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the copy of %s: %w", source, err)
	}
	objects, err := journal.DecodeCopy(raw)
	if err != nil {
		return nil, fmt.Errorf("the copy of %s is unusable, so use another host or a backup: %w", source, err)
	}
	if from == BackupOfHost && !journal.HasOwnGroups(objects) && replacesCluster(objects, path+journal.PreviousSuffix) {
		return Backup(ctx, stateDir, BackupOfPrevious)
	}
	return backup.New(objects.Objects(settings.Cluster), source, saved).Encode()
}

// readPrevious also returns when the copy was written.
func readPrevious(file string) ([]byte, time.Time, error) {
	info, err := os.Stat(file)
	if errors.Is(err, os.ErrNotExist) {
		err = errors.New("there is none, because this host has seen no deletion; omit --previous")
	}
	if err != nil {
		return nil, time.Time{}, err
	}
	raw, err := os.ReadFile(file)
	return raw, info.ModTime(), err
}

// replacesCluster reports whether the copy in the file is from another Cluster object. If not, the groups may have been deleted on purpose.
func replacesCluster(current *replica.Copy, previousFile string) bool {
	raw, err := os.ReadFile(previousFile)
	if err != nil {
		return false
	}
	previous, err := journal.DecodeCopy(raw)
	return err != nil || previous.Cluster.UID != current.Cluster.UID // reading it again reports the damage
}
