package datadir

import (
	"fmt"
	"os"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/quorate/quorate/internal/kept"
)

// Versions are those of a package.
type Versions struct {
	Quorate    string `json:"quorate"`
	Kubernetes string `json:"kubernetes"`
}

// Older reports whether v has an older Quorate than other. Builds without a release number are not ordered.
func (v Versions) Older(other Versions) bool {
	ours, ourErr := version.ParseGeneric(v.Quorate)
	theirs, theirErr := version.ParseGeneric(other.Quorate)
	return ourErr == nil && theirErr == nil && ours.LessThan(theirs)
}

// canUse enforces Kubernetes' rule for stored data: no downgrade, and one minor version at a time.
func (v Versions) canUse(stored Versions) error {
	ours, err := version.ParseMajorMinor(v.Kubernetes)
	if err != nil {
		return fmt.Errorf("reading the package's Kubernetes version: %w", err)
	}
	theirs, err := version.ParseMajorMinor(stored.Kubernetes)
	if err != nil {
		return fmt.Errorf("reading the data's Kubernetes version: %w", err)
	}
	switch {
	case ours.LessThan(theirs):
		return fmt.Errorf("the data was written by Kubernetes %s, and this host has %s: upgrade it to Quorate %s", theirs, ours, stored.Quorate)
	case ours.GreaterThan(theirs.AddMinor(1)):
		return fmt.Errorf("the data was written by Kubernetes %s, and this host has %s: first install a Quorate with Kubernetes %s",
			theirs, ours, theirs.AddMinor(1))
	}
	return nil
}

// Prepare checks that a package may start etcd on the data. Before a newer package does, Prepare copies the data to the host's
// directory before-upgrade, and records the new versions. etcd must be stopped.
func (r Root) Prepare(d Dir, s Settings, own Versions) error {
	if s.Versions == (Versions{}) {
		return nil
	}
	// etcd would start empty, and the API would show a cluster without groups.
	if !d.HasEtcd() {
		return fmt.Errorf("etcd's data is missing from %s: %s", d.Etcd(), rebuildHint)
	}
	if own == s.Versions {
		return nil
	}
	if err := own.canUse(s.Versions); err != nil || own.Older(s.Versions) {
		return err
	}
	backup := r.Path("before-upgrade")
	if err := r.replaceWithCopy(Dir(backup), d); err != nil {
		return fmt.Errorf("copying the data before its upgrade: %w", err)
	}
	s.Versions = own
	return d.SetSettings(s)
}

// replaceWithCopy sets the earlier backup aside only when the new one is complete, so failed attempts add no entries.
func (r Root) replaceWithCopy(backup, d Dir) error {
	partial := backup + ".partial"
	if err := os.RemoveAll(string(partial)); err != nil {
		return err
	}
	if err := copyTree(string(d), string(partial)); err != nil {
		return err
	}
	if backup.Exists() {
		earlier := kept.Request{Paths: []string{string(backup)}, Reason: "the API's data was upgraded again"}
		if _, err := r.Kept().Move(earlier); err != nil {
			return err
		}
	}
	return rename(partial, backup)
}
