package kept

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/fileformat"
)

const maxRecord = 16 << 20

// readOwnFile refuses other users' files. A workload's user may own the directory above a store, and a record makes
// root delete files and run programs.
func readOwnFile(path string) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || !isOwn(info) {
		return nil, errors.New("another user can write to it")
	}
	return io.ReadAll(io.LimitReader(file, maxRecord))
}

// parseRecord accepts only locations in a directory that is named after the entry, because those get deleted.
func parseRecord(raw []byte, id string) (Entry, error) {
	var e Entry
	if err := fileformat.Unmarshal(raw, recordFile.Format, &e); err != nil {
		return Entry{}, err
	}
	if e.ID != id || !slices.Contains([]State{Complete, Moving, disposable}, e.State) {
		return Entry{}, fmt.Errorf("it has the id %q and the state %q", e.ID, e.State)
	}
	for _, item := range e.Items {
		inEntry := isCleanPath(item.Location) && filepath.Base(filepath.Dir(item.Location)) == id
		if !inEntry || !isCleanPath(item.Path) {
			return Entry{}, fmt.Errorf("it keeps %q in %q", item.Path, item.Location)
		}
	}
	return e, nil
}

func isCleanPath(path string) bool {
	return filepath.IsAbs(path) && filepath.Clean(path) == path && path != "/"
}
