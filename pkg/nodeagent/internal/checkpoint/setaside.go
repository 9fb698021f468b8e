package checkpoint

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
)

const keptDir = "kept"

// Reasons of kept entries.
const (
	keptLocal      = "this host's own files, replaced by the checkpoint"
	keptHandedOver = "an earlier checkpoint, replaced by another host's changes"
	keptSave       = "a checkpoint, replaced by this host's files"
	keptSuperseded = "a checkpoint that the cluster replaced while this host was away"
	keptWorking    = "a checkpoint with which the resource ran"
)

func (s *Service) store(uid, owner string) kept.Store {
	return kept.Store{Dir: filepath.Join(s.dir, keptDir, uid), StateDir: s.cfg.StateDir, Owner: owner}
}

func (w *worker) store() kept.Store { return w.service.store(w.uid, w.want.id.String()) }

// keepArchive unpacks an encoded archive into a kept entry.
func keepArchive(store kept.Store, request kept.Request, data []byte) error {
	files, err := archive.Decode(data)
	if err != nil {
		return err
	}
	files.ResolveOwners()
	request.Paths = slices.DeleteFunc(slices.Clone(files.Roots), func(root string) bool { return !files.Has(root) })
	_, err = store.Create(context.Background(), request, func(item kept.Item) error {
		return files.Extract(item.Path, item.Location)
	})
	return err
}

// setSaveAside keeps a save that the host's files replace.
func (w *worker) setSaveAside(data []byte) error {
	return keepArchive(w.store(), kept.Request{Reason: keptSave, Key: archive.Digest(data)}, data)
}

// setLocalFilesAside keeps the host's files before a restore. Files that the cluster has never had do not expire.
func (w *worker) setLocalFilesAside() error {
	_, data, err := w.read()
	if errors.Is(err, archive.ErrTooLarge) {
		_, err := w.store().Copy(context.Background(), kept.Request{Paths: w.want.roots, Reason: keptLocal, Hold: true})
		return err
	}
	if err != nil {
		return err
	}
	digest, replica := archive.Digest(data), w.machine.Replica()
	switch digest {
	case replica.Head.Digest:
		return nil
	case replica.HandedOver:
		// The save was made from these files on another host. A failure to keep them must not block a failover.
		if err := keepArchive(w.store(), kept.Request{Reason: keptHandedOver, Key: digest}, data); err != nil {
			w.log().Error(err, "Failed to keep an earlier version of the checkpoint; replacing it with the newest")
		}
		return nil
	}
	w.log().Info("The host's files differ from the checkpoint; setting them aside (see quorate-agent kept list)")
	return keepArchive(w.store(), kept.Request{Reason: keptLocal, Key: "local " + digest, Hold: true}, data)
}
