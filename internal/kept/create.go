package kept

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
)

// Create keeps data that belongs at r.Paths, but that the caller has in another form, such as an archive. write must
// durably create an item's Location. Without paths, Create returns the zero Entry.
func (s Store) Create(ctx context.Context, r Request, write func(Item) error) (entry Entry, err error) {
	if len(r.Paths) == 0 {
		return Entry{}, nil
	}
	err = s.locked(ctx, func(entries []Entry) error {
		var repeated bool
		if entry, repeated = earlierAttempt(entries, r, Complete); !repeated {
			entry, err = s.create(ctx, r, write)
		}
		return err
	})
	return entry, err
}

func (s Store) create(ctx context.Context, r Request, write func(Item) error) (Entry, error) {
	entry := s.newEntry(r, disposable)
	for n, path := range r.Paths {
		if !isCleanPath(path) || contains(path, s.Dir) {
			return Entry{}, fmt.Errorf("cannot keep %q: it must be an absolute path that does not contain %s", path, s.Dir)
		}
		name := fmt.Sprintf("%d-%.50s", n, filepath.Base(path))
		entry.Items = append(entry.Items, Item{Path: path, Location: filepath.Join(s.Dir, entry.ID, name)})
	}
	if err := s.write(entry); err != nil {
		return Entry{}, err
	}
	for _, item := range entry.Items {
		if err := write(Item{Path: item.Path, Location: resolveParent(item.Location)}); err != nil {
			return Entry{}, errors.Join(err, s.remove(ctx, entry))
		}
	}
	return s.complete(entry)
}
