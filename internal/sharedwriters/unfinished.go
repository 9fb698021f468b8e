package sharedwriters

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/quorate/quorate/pkg/reservation"
)

// Unfinished has the victims of this host's preempts that are not known to have ended. The disk continues a preempt
// without its sender, so the set must outlive the writer and the agent.
type Unfinished interface {
	List() ([]reservation.Key, error)
	Add(victim reservation.Key) error
	Remove(victim reservation.Key) error
	// Path tells an operator where the victim is recorded.
	Path(victim reservation.Key) string
}

// UnfinishedDir implements Unfinished for all disks of a host, with an empty file for each victim.
type UnfinishedDir string

// Path implements Unfinished.
func (d UnfinishedDir) Path(victim reservation.Key) string {
	return filepath.Join(string(d), fmt.Sprintf("%016x", uint64(victim)))
}

// List implements Unfinished.
func (d UnfinishedDir) List() ([]reservation.Key, error) {
	entries, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var victims []reservation.Key
	for _, e := range entries {
		if key, err := strconv.ParseUint(e.Name(), 16, 64); err == nil {
			victims = append(victims, reservation.Key(key))
		}
	}
	return victims, err
}

// Add implements Unfinished.
func (d UnfinishedDir) Add(victim reservation.Key) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	return os.WriteFile(d.Path(victim), nil, 0o600)
}

// Remove implements Unfinished.
func (d UnfinishedDir) Remove(victim reservation.Key) error { return os.RemoveAll(d.Path(victim)) }
