package sharedwriters

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/reservation"
)

const unfinishedDirName = "preempts"

// mirrored keeps the victims in the run directory, and a copy for the next boot in the state directory. It writes the
// copy in the background, because a state disk that is full or hangs must not delay the fencing of a writer.
type mirrored struct {
	UnfinishedDir
	mirror UnfinishedDir
	saved  durable.Behind[[]reservation.Key]
}

// OpenUnfinished returns the host's unfinished preempts, with those from before a reboot unless stateDir is empty.
// The result is usable after an error, but may lack those.
func OpenUnfinished(runDir, stateDir string) (Unfinished, error) {
	dir := UnfinishedDir(filepath.Join(runDir, unfinishedDirName))
	if stateDir == "" {
		return dir, nil
	}
	mirror := UnfinishedDir(filepath.Join(stateDir, unfinishedDirName))
	stored, err := mirror.List()
	if _, statErr := os.Stat(string(dir)); errors.Is(statErr, fs.ErrNotExist) {
		for _, victim := range stored {
			err = errors.Join(err, dir.Add(victim))
		}
	}
	m := &mirrored{UnfinishedDir: dir, mirror: mirror}
	m.saved.Load(stored)
	return m, err
}

func (m *mirrored) Add(victim reservation.Key) error {
	if err := m.UnfinishedDir.Add(victim); err != nil {
		return err
	}
	_, err := m.List()
	return err
}

// List also updates the copy. Every survey ends with it, so the copy follows removals, including an operator's.
func (m *mirrored) List() (victims []reservation.Key, err error) {
	m.saved.Update(func(saved *[]reservation.Key) {
		if victims, err = m.UnfinishedDir.List(); err == nil {
			*saved = slices.Clone(victims)
		}
	}, m.mirror.replace)
	return victims, err
}

// replace durably makes these the only victims.
func (d UnfinishedDir) replace(victims []reservation.Key) error {
	present, err := d.List()
	err = errors.Join(err, durable.MakeDir(string(d)))
	for _, victim := range victims {
		err = errors.Join(err, d.Add(victim))
	}
	for _, victim := range present {
		if !slices.Contains(victims, victim) {
			err = errors.Join(err, d.Remove(victim))
		}
	}
	return errors.Join(err, durable.SyncDir(string(d)))
}
