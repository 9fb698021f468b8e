package kept

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/durable"
)

const (
	// indexDir, in the agent's state directory, has a link to each store of the host.
	indexDir   = "kept-index"
	recordName = "entry.json"
	// lockTimeout bounds the wait for a store in the calls that have no context.
	lockTimeout = 10 * time.Second
)

var (
	recordFile = durable.JSON[Entry]{Format: 1}
	validID    = regexp.MustCompile(`^\d{8}-\d{6}-[a-z2-7]{4}$`)
)

// Store holds the entries of one owner. The records are beside the data, so they outlast the state directory.
type Store struct {
	// Dir is created if necessary. It should be on the data's file system.
	Dir string
	// StateDir is the agent's state directory, through which Stores finds this one. It may be empty.
	StateDir string
	// Owner names what the data belongs to, such as "namespace/resource".
	Owner string
}

// Stores returns the stores that have had entries on this host. Their Owner is empty.
func Stores(stateDir string) ([]Store, error) {
	links, err := os.ReadDir(filepath.Join(stateDir, indexDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var stores []Store
	for _, link := range links {
		dir, errLink := os.Readlink(filepath.Join(stateDir, indexDir, link.Name()))
		if errLink == nil {
			stores = append(stores, Store{Dir: dir, StateDir: stateDir})
		}
	}
	return stores, err
}

func (s Store) register() error {
	sum := sha256.Sum256([]byte(s.Dir))
	index := filepath.Join(s.StateDir, indexDir)
	link := filepath.Join(index, fmt.Sprintf("%x", sum[:8]))
	if s.StateDir == "" || exists(link) {
		return nil
	}
	if err := durable.MakeDir(index); err != nil {
		return err
	}
	if err := os.Symlink(s.Dir, link); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return durable.SyncDir(index)
}

// locked runs change with the store's entries, while no other process can change them.
func (s Store) locked(ctx context.Context, change func([]Entry) error) error {
	if err := makeOwnDir(s.Dir); err != nil {
		return asNoRoom(err)
	}
	if err := s.register(); err != nil {
		return asNoRoom(err)
	}
	unlock, err := durable.LockDir(ctx, s.Dir)
	if err != nil {
		return fmt.Errorf("waiting for another user of %s: %w", s.Dir, err)
	}
	defer unlock()
	entries, err := s.all()
	if err != nil {
		return err
	}
	return asNoRoom(change(entries))
}

func (s Store) lockedBriefly(change func([]Entry) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), lockTimeout)
	defer cancel()
	return s.locked(ctx, change)
}

// List returns the entries, oldest first. A store that does not exist has none.
func (s Store) List() ([]Entry, error) {
	entries, err := s.all()
	return slices.DeleteFunc(entries, func(e Entry) bool { return e.State == disposable }), err
}

func (s Store) all() ([]Entry, error) {
	dirs, err := os.ReadDir(s.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var entries []Entry
	for _, dir := range dirs {
		if dir.IsDir() && validID.MatchString(dir.Name()) {
			entries = append(entries, s.read(dir.Name()))
		}
	}
	sort.SliceStable(entries, func(i, j int) bool { return entries[i].Created.Before(entries[j].Created) })
	return entries, err
}

func (s Store) read(id string) Entry {
	dir := filepath.Join(s.Dir, id)
	if names, err := os.ReadDir(dir); err == nil && len(names) == 0 {
		return Entry{ID: id, State: disposable}
	}
	raw, err := readOwnFile(filepath.Join(dir, recordName))
	var entry Entry
	if err == nil {
		entry, err = parseRecord(raw, id)
	}
	if err != nil {
		return Entry{ID: id, State: Unreadable, Reason: fmt.Sprintf("the record in %s is unreadable: %v", dir, err)}
	}
	for n, item := range entry.Items {
		// The store may have been moved or copied, or its volume mounted elsewhere.
		if !isBeside(item.Location) {
			entry.Items[n].Location = filepath.Join(dir, filepath.Base(item.Location))
		}
	}
	return entry
}

func (s Store) write(e Entry) error {
	if err := makeOwnDir(filepath.Join(s.Dir, e.ID)); err != nil {
		return err
	}
	return recordFile.Write(filepath.Join(s.Dir, e.ID, recordName), e)
}

func (s Store) newEntry(r Request, state State) Entry {
	now := time.Now().UTC()
	id := now.Format("20060102-150405-") + strings.ToLower(rand.Text()[:4])
	return Entry{
		ID: id, State: state, Owner: s.Owner, Reason: r.Reason, Key: r.Key, Successor: r.Successor, Hold: r.Hold, Created: now,
	}
}

// Confirm records that the present data has passed a verification. Entries from before its beginning may then expire.
func (s Store) Confirm(began time.Time) error {
	if !exists(s.Dir) {
		return nil
	}
	return s.lockedBriefly(func(entries []Entry) error {
		var err error
		for _, e := range entries {
			waiting := e.State != Unreadable && e.State != disposable && e.Confirmed.IsZero()
			if waiting && e.Created.Before(began) {
				e.Confirmed = time.Now().UTC()
				err = errors.Join(err, s.write(e))
			}
		}
		return err
	})
}

// Doubt withdraws every confirmation, because the present data has turned out to be damaged.
func (s Store) Doubt() error {
	if !exists(s.Dir) {
		return nil
	}
	return s.lockedBriefly(func(entries []Entry) error {
		var err error
		for _, e := range entries {
			if e.Expires() {
				e.Confirmed = time.Time{}
				err = errors.Join(err, s.write(e))
			}
		}
		return err
	})
}

// withEntry runs change on one entry while the store is locked.
func (s Store) withEntry(ctx context.Context, id string, change func(Entry) error) error {
	return s.locked(ctx, func(entries []Entry) error {
		for _, e := range entries {
			if e.ID == id && e.State != disposable {
				return change(e)
			}
		}
		return fmt.Errorf("%s has no entry %q: %w", s.Dir, id, fs.ErrNotExist)
	})
}
