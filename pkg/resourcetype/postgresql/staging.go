package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/outside"
)

// A copy is built in the work directory under the name of its stage, newCopy or restoredCopy. Its parts on other
// volumes are in a subdirectory of each, so that installing it takes only renames.

func stagedName(stage string) string { return ignoredPrefix + ".quorate-" + stage }

func (v volume) staged(stage string) string { return filepath.Join(v.Path, stagedName(stage)) }

func makeServerDir(path string) error {
	who, err := serverAccount()
	if err != nil {
		return err
	}
	return makeDir(path, 0o700, who.uid, who.gid)
}

// stagedVolumes returns the volumes on which a staged copy has parts.
func (s *server) stagedVolumes(stage string) (volumes []volume) {
	for _, v := range linkedVolumes(s.workPath(stage)) {
		v.Path = strings.TrimSuffix(v.Path, "/"+stagedName(stage))
		if exists(v.staged(stage)) {
			volumes = append(volumes, v)
		}
	}
	return volumes
}

// removeStage deletes an unfinished copy, which has nothing that its source lacks.
func (s *server) removeStage(stage string, more ...volume) error {
	var err error
	for _, v := range s.usableVolumes(slices.Concat(s.stagedVolumes(stage), more)...) {
		err = errors.Join(err, kept.RemoveTree(v.staged(stage)))
	}
	return errors.Join(err, kept.RemoveTree(s.workPath(stage)))
}

// beginStage creates the empty directories in which to build a database.
func (s *server) beginStage(stage string, volumes ...volume) error {
	if err := errors.Join(s.makeWorkDir(), s.removeStage(stage, volumes...)); err != nil {
		return err
	}
	err := makeServerDir(s.workPath(stage))
	for _, v := range volumes {
		err = errors.Join(err, makeServerDir(v.staged(stage)))
	}
	return err
}

// installStage replaces the data with a staged copy, which must be complete and durable. The data directory leaves
// first and arrives last, so an interruption leaves a node without data, which takes another copy.
func (s *server) installStage(ctx context.Context, stage string, store kept.Store, r kept.Request) error {
	dir, volumes := s.workPath(stage), s.stagedVolumes(stage)
	// After a late failure of an earlier attempt, the copy is in place already, and must not be set aside for nothing.
	if _, err := systemID(dir); err != nil {
		return fmt.Errorf("reading the staged copy: %w", err)
	}
	if err := s.setAside(ctx, store, r, volumes...); err != nil {
		return err
	}
	for _, v := range volumes {
		if err := errors.Join(v.install(stage), relink(dir, v.Link, v.Path)); err != nil {
			return err
		}
	}
	if err := errors.Join(s.claim(dir), removeIfPresent(filepath.Join(dir, keptMark))); err != nil {
		return err
	}
	if err := outside.Rename(dir, s.spec.DataDirectory); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(s.spec.DataDirectory))
}

func (v volume) install(stage string) error {
	root, err := openVolume(v.Path)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	for _, name := range namesIn(v.staged(stage)) {
		if exists(filepath.Join(v.Path, name)) { // a foreign file, which the backup has too
			continue
		}
		if err := root.Rename(filepath.Join(stagedName(stage), name), name); err != nil {
			return err
		}
	}
	return errors.Join(root.RemoveAll(stagedName(stage)), durable.SyncDir(v.Path))
}

// relink makes an entry of a data directory that is not in use a link.
func relink(dir, link, target string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	return errors.Join(
		root.RemoveAll(link),
		root.Symlink(target, link),
		durable.SyncDir(filepath.Join(dir, filepath.Dir(link))),
	)
}

// keepLeftovers moves into the store what an older agent was replacing when it was interrupted.
func (s *server) keepLeftovers(store kept.Store) error {
	paths := []string{s.workPath(oldCopy), s.workPath(trash)}
	if !slices.ContainsFunc(paths, exists) {
		return nil
	}
	_, err := store.Move(kept.Request{Paths: paths, Reason: "left by an interrupted copy"})
	return err
}
