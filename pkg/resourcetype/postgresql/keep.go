package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// keptDir, in the work directory, has everything that repairs have replaced.
	keptDir = "kept"
	// keptMark is in each kept data directory, and so shows that an operator has put one back.
	keptMark = ignoredPrefix + ".quorate-kept"
)

func (s *server) keptStore(goal *resourcetype.Goal) kept.Store {
	return kept.Store{Dir: s.workPath(keptDir), Owner: s.inst.Resource.String(), StateDir: goal.AgentStateDir}
}

// movesWhole reports whether a volume's directory is set aside, rather than the entries in it. That leaves nothing in
// the directory that pg_rewind could not read.
func (s *server) movesWhole(v volume) bool {
	own, foreign := s.contentsOf(v)
	return len(own) > 0 && len(foreign) == 0 && !isMountPoint(v.Path)
}

// usableVolumes returns the linked volumes that are present, and those of more, each once.
func (s *server) usableVolumes(more ...volume) (usable []volume) {
	for _, v := range slices.Concat(linkedVolumes(s.spec.DataDirectory), more) {
		listed := slices.ContainsFunc(usable, func(other volume) bool { return other.Path == v.Path })
		if v.Link != "" && !listed && checkVolume(v.Path) == nil {
			usable = append(usable, v)
		}
	}
	return usable
}

// dataPaths returns all parts of the copy. The data directory is the first, so an interrupted move or deletion never
// leaves it in place without the others.
func (s *server) dataPaths(volumes []volume) (paths []string) {
	if len(namesIn(s.spec.DataDirectory)) > 0 {
		paths = append(paths, s.spec.DataDirectory)
	}
	for _, v := range volumes {
		if s.movesWhole(v) {
			paths = append(paths, v.Path)
			continue
		}
		own, _ := s.contentsOf(v)
		for _, name := range own {
			paths = append(paths, filepath.Join(v.Path, name))
		}
	}
	return paths
}

// checkNoMounts refuses a repair before its first change if the data has another file system in it.
func (s *server) checkNoMounts() error {
	for _, path := range s.dataPaths(s.usableVolumes()) {
		if mounts, _ := mountinfo.GetMounts(mountinfo.PrefixFilter(path)); len(mounts) > 0 {
			return fmt.Errorf("%w on %s: mount it outside %s, and link to it if necessary",
				kept.ErrMounted, mounts[0].Mountpoint, path)
		}
	}
	return nil
}

// keepCopy sets a copy of the data aside, before a repair in place.
func (s *server) keepCopy(ctx context.Context, store kept.Store, r kept.Request) error {
	if err := s.parkForeignFiles(ctx, store); err != nil {
		return err
	}
	volumes := s.usableVolumes()
	r.Paths = s.dataPaths(volumes)
	// A copy beside the entries of a volume would be in pg_rewind's way.
	r.Beside = !slices.ContainsFunc(volumes, func(v volume) bool { return !s.movesWhole(v) })
	entry, err := store.Copy(ctx, r)
	if err != nil {
		return err
	}
	return s.markKept(entry)
}

// setAside moves the data of a stopped server into the store, with what is on the volumes in more. It leaves the
// volumes' directories in place, and clears the marks that describe the data.
func (s *server) setAside(ctx context.Context, store kept.Store, r kept.Request, more ...volume) error {
	if err := errors.Join(s.checkPath(), s.checkUnused(), s.checkNoMounts()); err != nil {
		return err
	}
	if err := s.makeWorkDir(); err != nil {
		return err
	}
	kind, _ := s.identify()
	if managed := kind == dataUsable || kind == dataRewound || exists(s.workPath(rewindingMark)); !managed {
		r.Hold = true
	} else if err := s.parkForeignFiles(ctx, store); err != nil {
		return err
	}
	volumes := s.usableVolumes(more...)
	r.Paths = s.dataPaths(volumes)
	entry, err := store.Move(r)
	if err != nil {
		return err
	}
	for _, v := range volumes {
		err = errors.Join(err, recreateVolume(v.Path, locationOf(entry, v.Path)))
	}
	if err := errors.Join(err, s.markKept(entry), removeIfPresent(s.spec.DataDirectory)); err != nil {
		return err
	}
	return s.clearMarks(rewindingMark, rewoundMark)
}

// locationOf returns where an entry keeps a path, or "".
func locationOf(entry kept.Entry, path string) string {
	if at := slices.IndexFunc(entry.Items, func(item kept.Item) bool { return item.Path == path }); at >= 0 {
		return entry.Items[at].Location
	}
	return ""
}

// recreateVolume replaces a directory that has been moved to location, and takes the staged copies back from it.
func recreateVolume(path, location string) error {
	if location == "" {
		return nil
	}
	if err := makeServerDir(path); err != nil {
		return err
	}
	for _, name := range []string{stagedName(newCopy), stagedName(restoredCopy)} {
		if from := filepath.Join(location, name); exists(from) {
			if err := os.Rename(from, filepath.Join(path, name)); err != nil {
				return err
			}
		}
	}
	return durable.SyncDir(filepath.Dir(path))
}

func (s *server) markKept(entry kept.Entry) error {
	if entry.ID != "" {
		s.inst.Log.Info("Set the data aside; see quorate-agent kept list", "entry", entry.ID, "reason", entry.Reason)
	}
	dir := locationOf(entry, s.spec.DataDirectory)
	if dir == "" {
		return nil
	}
	// A server on a restored copy must not reach what is later stored on a volume that was missing or empty.
	for _, v := range linkedVolumes(dir) {
		isPart := func(item kept.Item) bool { return item.Path == v.Path || filepath.Dir(item.Path) == v.Path }
		target, _ := os.Readlink(filepath.Join(dir, v.Link))
		if filepath.IsAbs(target) && !slices.ContainsFunc(entry.Items, isPart) {
			if err := relink(dir, v.Link, v.Path+".not-kept"); err != nil {
				return err
			}
		}
	}
	if !exists(filepath.Join(dir, controlFile)) || exists(s.workPath(rewindingMark)) {
		return nil
	}
	return writeFileIn(dir, keptMark, "", 0o600)
}

// wasPutBack reports whether the data comes from the store. Repairing it again would undo the operator's work.
func (s *server) wasPutBack() bool { return exists(filepath.Join(s.spec.DataDirectory, keptMark)) }

func (i *instance) reportPutBack(state resourcetype.InstanceState) resourcetype.InstanceState {
	state.Ready, state.Forcible = false, true
	state.Reason, state.DataID = v1alpha1.InstanceReasonDiverged, i.dataID()
	state.Message = manual.Commands("this copy was restored from kept data, and is served read-only. kubectl quorate promote loses ") +
		manual.Commands("all newer writes; kubectl quorate reinitialize replaces the copy")
	return state
}
