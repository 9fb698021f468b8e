package crm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
)

const (
	format    = 1
	cloneFile = "clone.json"
	stateFile = "attributes.json"
)

// Store is a directory below /run with a Clone and its State. The agent, its monitor processes, the guardian and the stand-in
// commands all use it directly, so none of them needs another to be running. The durable part of the State is also written to
// Clone.StateDir.
type Store string

func (s Store) path(name string) string { return filepath.Join(string(s), name) }

// Clone returns the description of the resource, or fs.ErrNotExist.
func (s Store) Clone() (*Clone, error) { return read[Clone](s.path(cloneFile)) }

// SetClone replaces the description of the resource.
func (s Store) SetClone(c *Clone) error { return write(s.path(cloneFile), c, false) }

// State returns the current state. After a reboot that is the durable part.
func (s Store) State(c *Clone) (*State, error) {
	state, err := read[State](s.path(stateFile))
	if errors.Is(err, fs.ErrNotExist) && c.StateDir != "" {
		state, err = read[State](filepath.Join(c.StateDir, stateFile))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return &State{}, nil
	}
	return state, err
}

// Update changes the state under a lock, and returns the result.
func (s Store) Update(ctx context.Context, c *Clone, change func(*State) error) (*State, error) {
	unlock, err := s.Lock(ctx, "attributes")
	if err != nil {
		return nil, err
	}
	defer unlock()
	old, err := s.State(c)
	if err != nil {
		return nil, err
	}
	state := old.Clone()
	if err := change(state); err != nil {
		return nil, err
	}
	if state.Equal(old) {
		return state, nil
	}
	return state, write(s.path(stateFile), state, false)
}

// Persist makes the permanent attributes survive a reboot. It is separate from Update, so that instances keep working from /run
// while the host's disk is full.
func (s Store) Persist(ctx context.Context, c *Clone) error {
	if c.StateDir == "" {
		return nil
	}
	unlock, err := s.Lock(ctx, "persist")
	if err != nil {
		return err
	}
	defer unlock()
	state, err := s.State(c)
	if err != nil {
		return err
	}
	return write(filepath.Join(c.StateDir, stateFile), state.durable(), true)
}

// Lock takes the named lock, which excludes other goroutines and processes.
func (s Store) Lock(ctx context.Context, name string) (unlock func(), err error) {
	if err := os.MkdirAll(string(s), 0o700); err != nil {
		return nil, err
	}
	return durable.Lock(ctx, s.path(name+".lock"))
}

// Save replaces a file of the caller's in the store.
func (s Store) Save(name string, raw []byte) error { return replace(s.path(name), raw, false) }

// Load returns what Save wrote, or nil.
func (s Store) Load(name string) ([]byte, error) {
	raw, err := os.ReadFile(s.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return raw, err
}

func read[T any](path string) (*T, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	v := new(T)
	if err := fileformat.Unmarshal(raw, format, v); err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	return v, nil
}

func write[T any](path string, v *T, sync bool) error {
	raw, err := fileformat.Marshal(format, v)
	if err != nil {
		return err
	}
	return replace(path, raw, sync)
}

// replace renames a file into place, unless it already has this content.
func replace(path string, raw []byte, sync bool) error {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, raw) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if sync {
		return durable.Replace(path, raw, 0o600)
	}
	return durable.ReplaceVolatile(path, raw, 0o600)
}
