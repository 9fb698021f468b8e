package standalone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/kept"
)

// recentSaves is how many replaced saves are all kept. Of the older ones, the first of each hour stays until it expires.
const recentSaves = 60

// saveFiles are a host's copies of what Save reads.
type saveFiles struct {
	root datadir.Root
	// latest is outside root, so that a restore of root does not take it back together with the data.
	latest string
}

var hostSaves = saveFiles{root: datadir.Default, latest: filepath.Join(agentStateDir, "api-saved.json")}

func (f saveFiles) periodic() string { return f.root.Path("saved.json") }

// newest returns the newer of the readable copies.
func (f saveFiles) newest() (saved, error) {
	periodic, err := savedFile.Read(f.periodic())
	if latest, latestErr := savedFile.Read(f.latest); latestErr == nil {
		if err != nil || periodic.Position.Before(latest.Position) {
			return latest, nil //nolint:nilerr // one readable copy is enough
		}
	}
	return periodic, err
}

func savedKeys() map[string][]byte {
	copies, _ := hostSaves.newest() // without a save, the data keeps its own keys
	return copies.Keys
}

// update refreshes the latest copy, and the periodic one if both is set. It reads under the lock, or a slow caller's
// result would look like data that went back.
func (f saveFiles) update(ctx context.Context, read func(context.Context) (saved, error), both bool) error {
	if err := durable.MakeDir(string(f.root)); err != nil {
		return err
	}
	unlock, err := durable.LockDir(ctx, string(f.root))
	if err != nil {
		return err
	}
	defer unlock()
	next, err := read(ctx)
	if err != nil {
		return err
	}
	latestErr := f.replace(ctx, f.latest, next)
	if !both {
		return latestErr
	}
	if err := f.replace(ctx, f.periodic(), next); err != nil {
		return err
	}
	// The API has served a complete copy, which verifies whatever has replaced the kept data.
	return errors.Join(latestErr, f.root.Kept().Confirm(time.Now()), f.thin(ctx))
}

func (f saveFiles) replace(ctx context.Context, path string, next saved) error {
	old, _ := savedFile.Read(path) // an unreadable file differs, and is set aside
	sameContent := equality.Semantic.DeepEqual(old.Keys, next.Keys) && equality.Semantic.DeepEqual(old.Objects, next.Objects)
	continues := old.Position.History == next.Position.History && !next.Position.Before(old.Position)
	if sameContent && continues {
		return nil
	}
	raw, err := fileformat.Marshal(savedFile.Format, next)
	if err != nil {
		return err
	}
	aside := kept.Request{Paths: []string{path}, Reason: "a newer save of the API's Secrets, ConfigMaps and roles"}
	if !continues && old.Position.History != 0 {
		// No operator has deleted what the new data lacks, and this may be the only copy of it.
		aside.Hold = true
		aside.Reason = "a save after the API's data was rebuilt or went back"
	}
	if aside.Hold || path == f.periodic() {
		aside.Key = fmt.Sprint(path, old.Position)
		if _, err := f.root.Kept().Copy(ctx, aside); err != nil {
			return fmt.Errorf("%s stays as it is, because it cannot be set aside: %w", path, err)
		}
	}
	if err := durable.MakeDir(filepath.Dir(path)); err != nil {
		return err
	}
	if err := kept.CheckRoom(filepath.Dir(path), int64(len(raw))); err != nil {
		return err
	}
	return durable.Replace(path, raw, 0o600)
}

// earlier returns the saves that were set aside, oldest first.
func (f saveFiles) earlier() ([]kept.Entry, error) {
	isSave := func(item kept.Item) bool { return item.Path == f.periodic() || item.Path == f.latest }
	entries, err := f.root.Kept().List()
	return slices.DeleteFunc(entries, func(e kept.Entry) bool { return !slices.ContainsFunc(e.Items, isSave) }), err
}

// thin keeps an object that changes every minute from filling the disk.
func (f saveFiles) thin(ctx context.Context) error {
	entries, err := f.earlier()
	var last time.Time
	for _, e := range entries[:max(0, len(entries)-recentSaves)] {
		hour := e.Created.Truncate(time.Hour)
		if e.Expires() && hour.Equal(last) {
			err = errors.Join(err, f.root.Kept().Discard(ctx, e.ID))
		}
		last = hour
	}
	return err
}

// erase deletes all saves. They have the CA's key, which a host must not take out of its cluster.
func (f saveFiles) erase(ctx context.Context) error {
	entries, err := f.earlier()
	for _, e := range entries {
		err = errors.Join(err, f.root.Kept().Discard(ctx, e.ID))
	}
	return errors.Join(err, os.RemoveAll(f.periodic()), os.RemoveAll(f.latest))
}
