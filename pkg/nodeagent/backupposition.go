package nodeagent

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/position"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
)

// BackupPosition returns, as JSON, the newest state of the API's data that the host's copy has seen.
func BackupPosition(stateDir string) ([]byte, error) {
	raw, err := os.ReadFile(filepath.Join(stateDir, journal.FileName))
	if err != nil {
		return nil, err
	}
	c, err := journal.DecodeCopy(raw)
	if err != nil {
		return nil, err
	}
	versions := []string{c.Cluster.ResourceVersion}
	if c.Quorum != nil {
		versions = append(versions, c.Quorum.ResourceVersion)
	}
	for _, n := range c.Nodes {
		versions = append(versions, n.ResourceVersion)
	}
	for _, g := range c.Groups {
		versions = append(versions, g.ResourceVersion)
	}
	for _, r := range c.Resources {
		versions = append(versions, r.ResourceVersion)
	}
	return json.Marshal(position.Of(c.Cluster, versions...))
}
