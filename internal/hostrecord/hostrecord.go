// Package hostrecord defines the file in which a standalone host records its place in a cluster.
package hostrecord

import (
	"net/netip"
	"path/filepath"

	"github.com/quorate/quorate/internal/durable"
)

// Rebuilding is Member.Unfinished during a rebuild of the API.
const Rebuilding = "control-plane rebuild"

// Member is the content of the file.
type Member struct {
	Node string `json:"node"`
	// Cluster and Address are those of the last init or rebuild on this host, if any.
	Cluster string       `json:"cluster,omitempty"`
	Address netip.Prefix `json:"address,omitzero"`
	// Unfinished is the command that has to be repeated, if any.
	Unfinished string `json:"unfinished,omitempty"`
	// Source identifies what the unfinished command works from: the backup of init, or the CA of the cluster to join.
	Source string `json:"source,omitempty"`
	// Restored says that init has created all objects of its backup, so that a missing one has been deleted since.
	Restored bool `json:"restored,omitempty"`
}

// File reads and writes a Member.
var File = durable.JSON[Member]{Format: 1}

// Path returns the file's path on the host that has its credentials in dir.
func Path(dir string) string { return filepath.Join(dir, "standalone.json") }
