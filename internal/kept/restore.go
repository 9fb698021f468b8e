package kept

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// stagedSuffix ends the name of a copy that is about to replace the present data.
const stagedSuffix = ".quorate-restoring"

// Restore puts a copy of an entry back in its place. It sets the present data aside first, and returns that entry,
// which is zero if there was no data. After an interruption it can be run again.
func (s Store) Restore(ctx context.Context, id string) (replaced Entry, err error) {
	err = s.withEntry(ctx, id, func(e Entry) error {
		if e.External != nil {
			return runProgram(ctx, e.External.Restore)
		}
		items, err := restorable(e)
		if err != nil {
			return err
		}
		s.Owner = e.Owner
		replaced, err = s.replace(ctx, id, items)
		return err
	})
	return replaced, err
}

func (s Store) replace(ctx context.Context, id string, items []Item) (Entry, error) {
	present := Request{Reason: "replaced by the restore of " + id, Hold: true}
	for _, item := range items {
		present.Paths = append(present.Paths, item.Path)
	}
	if err := CheckUnused(present.Paths...); err != nil {
		return Entry{}, err
	}
	for _, item := range items {
		staged := item.Path + stagedSuffix
		if err := RemoveTree(staged); err != nil {
			return Entry{}, err
		}
		defer func() { _ = RemoveTree(staged) }()
		if err := item.CopyTo(ctx, staged); err != nil {
			return Entry{}, err
		}
	}
	if err := CheckUnused(present.Paths...); err != nil { // the copy may have taken hours
		return Entry{}, err
	}
	replaced, err := s.move(nil, present)
	if err != nil {
		return Entry{}, err
	}
	for _, item := range items {
		if err := rename(item.Path+stagedSuffix, item.Path); err != nil {
			return replaced, err
		}
	}
	return replaced, nil
}

// CopyTo copies the item to a new path.
func (i Item) CopyTo(ctx context.Context, path string) error {
	return (&treeCopy{from: i.Location, to: path}).run(ctx)
}

// RestoreTo copies an entry to a new path, and returns where each item is. A single item becomes that path. Several
// items keep their original paths below it, and links between them lead to the copies instead of the present data.
func (s Store) RestoreTo(ctx context.Context, id, to string) (copies []Item, err error) {
	err = s.withEntry(ctx, id, func(e Entry) error {
		items, err := restorable(e)
		if err != nil {
			return err
		}
		if exists(to) {
			return fmt.Errorf("%s exists: name a new path", to)
		}
		if slices.ContainsFunc(items, func(item Item) bool { return contains(item.Location, to) }) {
			return fmt.Errorf("%s is inside the kept data: name another path", to)
		}
		staged := to + stagedSuffix
		if err := RemoveTree(staged); err != nil {
			return err
		}
		defer func() { _ = RemoveTree(staged) }()
		if copies, err = copyOut(ctx, items, staged, to); err != nil {
			return err
		}
		return rename(staged, to)
	})
	return copies, err
}

func copyOut(ctx context.Context, items []Item, staged, to string) ([]Item, error) {
	var copies []Item
	for _, item := range items {
		tree := treeCopy{from: item.Location}
		below := ""
		if len(items) > 1 {
			below = item.Path
			tree.redirect = func(target string) string { return redirect(items, to, target) }
		}
		tree.to = staged + below
		if err := os.MkdirAll(filepath.Dir(tree.to), 0o755); err != nil {
			return nil, err
		}
		if err := tree.run(ctx); err != nil {
			return nil, err
		}
		copies = append(copies, Item{Path: item.Path, Location: to + below})
	}
	return copies, nil
}

// redirect returns the new target of a symbolic link in items that are copied below root.
func redirect(items []Item, root, target string) string {
	if !filepath.IsAbs(target) {
		return target
	}
	for _, path := range []string{filepath.Clean(target), Resolve(target)} {
		for _, item := range items {
			if contains(item.Path, path) || contains(path, item.Path) {
				return filepath.Join(root, path)
			}
		}
	}
	return target
}

// restorable returns the items that an entry holds.
func restorable(e Entry) ([]Item, error) {
	switch {
	case e.State == Unreadable:
		return nil, fmt.Errorf("%s; copy the files from there by hand", e.Reason)
	case e.External != nil:
		return nil, fmt.Errorf("the entry has no files to copy: read its data from %s", e.External.Location)
	}
	var items []Item
	for _, item := range e.Items {
		if exists(item.Location) {
			items = append(items, item)
		} else if e.State != Moving {
			return nil, fmt.Errorf("%s is missing: mount its volume", item.Location)
		}
	}
	if len(items) == 0 {
		return nil, errors.New("the entry is empty, because its repair was interrupted before it changed anything")
	}
	return items, nil
}
