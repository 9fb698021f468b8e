package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"sync"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/durable"
)

// uploadPrefix starts the name of a file that is not an object yet.
const uploadPrefix = ".upload-"

var (
	objectPattern = regexp.MustCompile(`^[-a-z0-9]+$`)
	uploadPattern = regexp.MustCompile("^" + regexp.QuoteMeta(uploadPrefix))

	errQuota = fmt.Errorf("the cluster has %d objects, which is the limit: remove it from the arbiter and add it again", arbiter.MaxObjects)
)

// store holds the objects of one cluster.
type store struct {
	dir string
	log *slog.Logger
	// mu is held from the check of a condition until the change is durable, so no reader sees a write that a power cut could
	// undo. It is never held while the server waits for a client.
	mu sync.Mutex
}

func (s *store) list() ([]string, error) { return namesIn(s.dir, objectPattern) }

// get treats an invalid file as absent. The cluster then creates a new witness, which has no vote until a quorum gives it one.
func (s *store) get(name string) (object, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o, err := openObject(filepath.Join(s.dir, name))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errInvalid) {
		return object{}, arbiter.ErrNotFound
	}
	return o, err
}

// put stores an object if its entity tag is etag, or if it is absent and etag is empty.
func (s *store) put(ctx context.Context, name, etag string, content io.Reader) error {
	if err := makeDir(s.dir); err != nil {
		return err
	}
	f, err := os.CreateTemp(s.dir, uploadPrefix)
	if err != nil {
		return err
	}
	defer f.Close()
	from, err := origin(f)
	if err == nil {
		err = encode(f, from, content)
	}
	if err == nil {
		err = s.commit(ctx, f, filepath.Join(s.dir, name), etag)
	}
	if err != nil {
		_ = os.Remove(f.Name())
	}
	return err
}

func (s *store) commit(ctx context.Context, upload *os.File, path, etag string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err // the client has given up, probably on a stalled disk
	}
	if err := s.checkCondition(path, etag); err != nil {
		return err
	}
	if err := upload.Sync(); err != nil {
		return err
	}
	if err := os.Rename(upload.Name(), path); err != nil {
		return err
	}
	return durable.SyncDir(s.dir)
}

func (s *store) checkCondition(path, etag string) error {
	current, err := openObject(path)
	switch {
	case err == nil:
		current.Close()
	case errors.Is(err, errInvalid):
		s.log.Warn("Treating an object as lost", "path", path, "error", err)
	case errors.Is(err, fs.ErrNotExist):
		if etag == "" {
			return s.checkQuota()
		}
	default:
		return err
	}
	if current.etag != etag {
		return arbiter.ErrChanged
	}
	return nil
}

func (s *store) checkQuota() error {
	names, err := s.list()
	if len(names) >= arbiter.MaxObjects {
		return errQuota
	}
	return err
}

func (s *store) delete(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := os.Remove(filepath.Join(s.dir, name)); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return durable.SyncDir(s.dir)
}

// removeUploads deletes the files of writes that a crash has interrupted. One that remains only wastes space.
func (s *store) removeUploads() {
	names, _ := namesIn(s.dir, uploadPattern)
	for _, name := range names {
		_ = os.Remove(filepath.Join(s.dir, name))
	}
}
