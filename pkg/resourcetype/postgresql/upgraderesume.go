package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
)

// The standbys are out of sync during a change of version, so an interrupted node cannot take a copy from them. It
// returns to its own former data instead, unless the new data is completely in place.

const (
	// installationName is the file in the work directory that holds the last installation.
	installationName = "installation.json"
	// convertingPrefix, followed by a major version, marks that this version's directories in the tablespaces are ours.
	convertingPrefix = "converting-"
)

// installation records that a staged copy of another version replaces the data.
type installation struct {
	// Request is the ID of the operator's request. The record says nothing about any other.
	Request string `json:"request"`
	// Former and Successor are the system identifiers of the data and of the copy.
	Former    string `json:"former"`
	Successor string `json:"successor"`
	// Parts are the paths that the copy takes on other volumes.
	Parts []string `json:"parts,omitempty"`
	// Finished says that the copy may have commits of its own, so that the former data must not return.
	Finished bool `json:"finished,omitempty"`
}

var installationFile = durable.JSON[installation]{Format: 1}

func (j *restoreJob) recordInstallation() (installation, error) {
	s := &j.live
	former, errFormer := systemID(s.spec.DataDirectory)
	successor, errSuccessor := systemID(j.staged.spec.DataDirectory)
	if err := errors.Join(errFormer, errSuccessor); err != nil {
		return installation{}, err
	}

	record := installation{Request: j.request.ID, Former: former, Successor: successor}
	for _, v := range s.stagedVolumes(restoredCopy) {
		_, foreign := s.contentsOf(v)
		for _, name := range namesIn(v.staged(restoredCopy)) {
			if !slices.Contains(foreign, name) {
				record.Parts = append(record.Parts, filepath.Join(v.Path, name))
			}
		}
	}
	return record, installationFile.Write(s.workPath(installationName), record)
}

// isInstalled relies on installStage, which moves the data directory last.
func (j *restoreJob) isInstalled(record installation) bool {
	present, err := systemID(j.live.spec.DataDirectory)
	return err == nil && present == record.Successor
}

func (j *restoreJob) finishInstallation(record installation) error {
	s := &j.live
	j.book.update(s, func(n *notes) {
		if n.Restore != record.Request {
			*n = notes{Restore: record.Request}
		}
	})

	if err := durable.SyncDir(filepath.Dir(s.spec.DataDirectory)); err != nil {
		return err
	}
	record.Finished = true
	return installationFile.Write(s.workPath(installationName), record)
}

// resumeChange finishes or undoes the installation that an earlier agent has begun for the same request.
func (j *restoreJob) resumeChange(ctx context.Context) (applied bool, err error) {
	record, err := installationFile.Read(j.live.workPath(installationName))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil || record.Request != j.request.ID:
		return false, err
	case j.isInstalled(record):
		if err := j.finishInstallation(record); err != nil {
			j.live.inst.Log.Error(err, "Failed to record that the change of version is complete")
		}
		j.report(v1alpha1.RestoreApplied, "")
		return true, nil
	}

	// A node that follows another primary takes a copy from there, and may have begun already.
	follows := j.goal.Primary != "" && j.goal.Primary != j.live.inst.NodeName
	if !record.Finished && !follows && !j.goal.Frozen {
		err = j.undoInstallation(ctx, record)
	}
	return false, errors.Join(errors.New("the change of version was interrupted: run the command again"), err)
}

// undoInstallation moves the former data back, if the node has none. It can be repeated after an interruption.
func (j *restoreJob) undoInstallation(ctx context.Context, record installation) error {
	data, store := j.live.spec.DataDirectory, j.live.keptStore(&j.goal)
	if _, err := os.Lstat(data); !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	entries, err := store.List()
	for _, entry := range slices.Backward(entries) {
		if id, _ := systemID(locationOf(entry, data)); id != record.Former || entry.Successor != record.Successor {
			continue
		}
		if err = moveBack(entry, record.Parts); err == nil {
			return store.Discard(ctx, entry.ID) // it is empty now, and no power cut can undo that
		}
		break
	}
	return errors.Join(errors.New("the former data may not be in place: see `quorate-agent kept list`"), err)
}

// moveBack reverses setAside. The data directory, which is the entry's first item, arrives last.
func moveBack(entry kept.Entry, parts []string) error {
	aside, err := itemsAside(entry)
	if err != nil {
		return err
	}

	// While all former data is aside, these paths can only hold parts of the staged copy, which no client has used.
	if len(aside) == len(entry.Items) {
		for _, part := range parts {
			if err := removePart(part); err != nil {
				return err
			}
		}
	}

	// This is still the newest data, unlike a copy that an operator has put back.
	dir := entry.Items[0].Location
	if err := removeIfPresent(filepath.Join(dir, keptMark)); err != nil {
		return err
	}

	// A failing sync may be why the installation has failed. It must not leave the node without data.
	unsynced := durable.SyncDir(dir)
	for _, item := range slices.Backward(aside) {
		if err := moveItemBack(item); err != nil {
			return err
		}
		unsynced = errors.Join(unsynced, durable.SyncDir(filepath.Dir(item.Path)))
	}
	return unsynced
}

// itemsAside returns the items that are in the store. It fails if one is in neither place, as on a missing volume.
func itemsAside(entry kept.Entry) (aside []kept.Item, err error) {
	for _, item := range entry.Items {
		_, err := os.Lstat(item.Location)
		if err == nil {
			aside = append(aside, item)
		} else if !errors.Is(err, fs.ErrNotExist) || !exists(item.Path) {
			return nil, err
		}
	}
	return aside, nil
}

func moveItemBack(item kept.Item) error {
	// setAside has created a volume's directory again. Removing it fails if it has more than the staged copy.
	if info, err := os.Lstat(item.Path); err == nil {
		if !info.IsDir() {
			return fmt.Errorf("%s is in the way", item.Path)
		}
		if err := errors.Join(removePart(volume{Path: item.Path}.staged(restoredCopy)), os.Remove(item.Path)); err != nil {
			return err
		}
	}
	return os.Rename(item.Location, item.Path)
}

// removePart deletes an entry of a volume's directory.
func removePart(path string) error {
	if !exists(path) {
		return nil
	}
	root, err := openVolume(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(root.RemoveAll(filepath.Base(path)), root.Close())
}

func (j *restoreJob) convertingMark() string {
	return fmt.Sprint(convertingPrefix, j.staged.spec.Version)
}

// convertMarked is convert, with a mark for the next agent while pg_upgrade writes to the tablespaces.
func (i *instance) convertMarked(ctx context.Context, j *restoreJob) error {
	if foreign := j.upgradedTablespaces(); len(foreign) > 0 {
		return fmt.Errorf("%s exists already: move it away", foreign[0])
	}

	err := i.setMark(j.convertingMark())
	if err == nil {
		err = i.convert(ctx, j)
	}
	return errors.Join(err, j.keepUnfinishedTablespaces())
}

// keepUnfinishedTablespaces sets aside the directories of an interrupted pg_upgrade, because the next run refuses them.
func (j *restoreJob) keepUnfinishedTablespaces() error {
	if !exists(j.live.workPath(j.convertingMark())) {
		return nil
	}

	if paths := j.upgradedTablespaces(); len(paths) > 0 {
		request := kept.Request{Paths: paths, Reason: "left by an interrupted pg_upgrade", Hold: true}
		if _, err := j.live.keptStore(&j.goal).Move(request); err != nil {
			return err
		}
	}
	return j.live.clearMarks(j.convertingMark())
}
