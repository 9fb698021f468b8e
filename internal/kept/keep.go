package kept

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// BesideDir holds the items that are not on the store's file system. It is next to their original paths.
const BesideDir = ".quorate-kept"

func isBeside(location string) bool {
	return filepath.Base(filepath.Dir(filepath.Dir(location))) == BesideDir
}

// Move sets data aside by renaming it. If none of the paths exists, it returns the zero Entry.
func (s Store) Move(r Request) (entry Entry, err error) {
	err = s.lockedBriefly(func(entries []Entry) error {
		entry, err = s.move(entries, r)
		return err
	})
	return entry, err
}

func (s Store) move(entries []Entry, r Request) (Entry, error) {
	entry, resumed := earlierAttempt(entries, r, Moving)
	if !resumed {
		entry = s.newEntry(r, Moving)
	}
	entry.Items = slices.DeleteFunc(entry.Items, func(item Item) bool { return !exists(item.Location) })
	moved := len(entry.Items)
	r.Beside = true
	if err := s.addItems(&entry, r); err != nil || len(entry.Items) == 0 {
		return Entry{}, err
	}
	for _, item := range entry.Items[moved:] {
		if err := checkUnmounted(item.Path, true); err != nil {
			return Entry{}, err
		}
	}
	// The record comes first, so that no interruption leaves data that is not listed.
	if err := s.write(entry); err != nil {
		return Entry{}, err
	}
	for _, item := range entry.Items[moved:] {
		if err := makeItemDir(item); err != nil {
			return Entry{}, err
		}
		if err := rename(item.Path, item.Location); err != nil {
			return Entry{}, err
		}
	}
	return s.complete(entry)
}

// Copy sets a durable copy of the data aside. Nothing may write to the data meanwhile. If none of the paths exists,
// it returns the zero Entry.
func (s Store) Copy(ctx context.Context, r Request) (entry Entry, err error) {
	err = s.locked(ctx, func(entries []Entry) error {
		var repeated bool
		if entry, repeated = earlierAttempt(entries, r, Complete); repeated {
			return nil
		}
		entry, err = s.copy(ctx, entries, r)
		if errors.Is(asNoRoom(err), ErrNoRoom) {
			if removed, _ := s.expire(ctx, entries, time.Now(), ShortRetention); len(removed) > 0 {
				entry, err = s.copy(ctx, entries, r)
			}
		}
		return err
	})
	return entry, err
}

func (s Store) copy(ctx context.Context, entries []Entry, r Request) (Entry, error) {
	entry := s.newEntry(r, disposable)
	if err := s.addItems(&entry, r); err != nil || len(entry.Items) == 0 {
		return Entry{}, err
	}
	if err := s.write(entry); err != nil {
		return Entry{}, err
	}
	for _, item := range entry.Items {
		err := errors.Join(checkUnmounted(item.Path, false), makeItemDir(item))
		if err == nil {
			err = (&treeCopy{from: item.Path, to: item.Location, earlier: lastLocation(entries, item.Path)}).run(ctx)
		}
		if err != nil {
			return Entry{}, errors.Join(err, s.remove(ctx, entry))
		}
	}
	return s.complete(entry)
}

// Record lists data that the caller keeps by other means. r.Paths is not used.
func (s Store) Record(r Request, data External) (entry Entry, err error) {
	err = s.lockedBriefly(func(entries []Entry) error {
		earlier, repeated := earlierAttempt(entries, r, Complete)
		if repeated && earlier.External != nil && earlier.External.Location == data.Location {
			entry = earlier
			return nil
		}
		entry = s.newEntry(r, Complete)
		entry.External = &data
		return s.write(entry)
	})
	return entry, err
}

// earlierAttempt returns the entry of the same repair. A confirmed entry belongs to a repair that has ended.
func earlierAttempt(entries []Entry, r Request, state State) (Entry, bool) {
	for _, e := range slices.Backward(entries) {
		sameRepair := r.Key != "" && e.Key == r.Key && e.Successor == r.Successor
		if sameRepair && e.State == state && e.Confirmed.IsZero() {
			return e, true
		}
	}
	return Entry{}, false
}

// lastLocation returns where a path was last kept, or "".
func lastLocation(entries []Entry, path string) string {
	for _, e := range slices.Backward(entries) {
		for _, item := range e.Items {
			if item.Path == path && e.State == Complete {
				return item.Location
			}
		}
	}
	return ""
}

func (s Store) addItems(entry *Entry, r Request) error {
	for _, path := range r.Paths {
		path = filepath.Clean(path)
		if !isCleanPath(path) || contains(path, s.Dir) {
			return fmt.Errorf("cannot keep %q: it must be an absolute path that does not contain %s", path, s.Dir)
		}
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		dir := s.Dir
		if r.Beside && MountOf(filepath.Dir(path)) != MountOf(s.Dir) {
			dir = filepath.Join(filepath.Dir(path), BesideDir)
		}
		name := fmt.Sprintf("%d-%.50s", len(entry.Items), string([]rune(filepath.Base(path))))
		entry.Items = append(entry.Items, Item{Path: path, Location: filepath.Join(dir, entry.ID, name)})
	}
	return nil
}

func makeItemDir(item Item) error {
	dir := filepath.Dir(item.Location)
	if err := makeOwnDir(filepath.Dir(dir)); err != nil {
		return err
	}
	return makeOwnDir(dir)
}

func (s Store) complete(entry Entry) (Entry, error) {
	entry.State = Complete
	for _, item := range entry.Items {
		entry.Bytes += Size(item.Location)
	}
	return entry, s.write(entry)
}
