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
)

// Backup returns a backup file made from the host's copy of the cluster's objects, or from the witness's copy. It needs neither a
// running agent nor the API server, and writes nothing.
func Backup(ctx context.Context, stateDir string, fromWitness bool) ([]byte, error) {
	files := &state.Files{StateDir: stateDir}
	settings, err := files.LoadSettings()
	if err != nil {
		return nil, err
	}
	if settings == nil {
		return nil, fmt.Errorf("%s has no cluster settings: this host has not joined a cluster", stateDir)
	}
	var raw []byte
	source := "host " + settings.NodeName
	if fromWitness {
		source = "the witness"
		raw, err = member.ReadWitnessState(ctx, settings)
	} else {
		raw, err = os.ReadFile(files.StatePath(journal.FileName))
	}
	if errors.Is(err, os.ErrNotExist) && !fromWitness || err == nil && len(raw) == 0 {
		return nil, fmt.Errorf("%s has no copy of the cluster's objects: use another host or a backup", source)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the copy of %s: %w", source, err)
	}
	objects, err := journal.DecodeCopy(raw)
	if err != nil {
		return nil, fmt.Errorf("the copy of %s is unusable, so use another host or a backup: %w", source, err)
	}
	return backup.New(objects.Objects(settings.Cluster), source, time.Now()).Encode()
}
