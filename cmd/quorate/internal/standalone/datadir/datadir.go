// Package datadir manages the directory that holds a standalone control plane's etcd, keys and settings.
package datadir

import (
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
)

// Dir is a data directory.
type Dir string

// Settings describe the control plane whose data is in a Dir.
type Settings struct {
	Cluster string       `json:"cluster"`
	Address netip.Prefix `json:"address"`
	// Versions are the newest that have used the data. They are zero until the API server has been ready once.
	Versions Versions `json:"versions,omitzero"`
}

// Disk is the disk that holds the data, or is to hold it.
type Disk struct {
	Type   v1alpha1.ResourceType `json:"type"`
	Device string                `json:"device"`
	// Formatting is the UUID of a file system that is still being created.
	Formatting string `json:"formatting,omitempty"`
}

var (
	settingsFile = durable.JSON[Settings]{Format: 1}
	diskFile     = durable.JSON[Disk]{Format: 1}
)

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

// Etcd is etcd's data directory.
func (d Dir) Etcd() string { return d.path("etcd") }

// HasEtcd reports whether etcd has a write-ahead log.
func (d Dir) HasEtcd() bool {
	logs, _ := filepath.Glob(filepath.Join(d.Etcd(), "member/wal/*.wal"))
	return len(logs) > 0
}

// PKI is the directory of the keys.
func (d Dir) PKI() string { return d.path("pki") }

// Exists is false only if the directory is known to be absent, so that an I/O error never selects or overwrites another copy.
func (d Dir) Exists() bool {
	_, err := os.Stat(string(d))
	return !errors.Is(err, fs.ErrNotExist)
}

// Settings reads the settings.
func (d Dir) Settings() (Settings, error) { return settingsFile.Read(d.path("settings.json")) }

// SetSettings stores the settings, and creates the directory if necessary.
func (d Dir) SetSettings(s Settings) error {
	if err := durable.MakeDir(string(d)); err != nil {
		return err
	}
	return settingsFile.Write(d.path("settings.json"), s)
}

// Disk returns the zero Disk if none has been requested.
func (d Dir) Disk() (Disk, error) {
	disk, err := diskFile.Read(d.path("disk.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return Disk{}, nil
	}
	return disk, err
}

// SetDisk requests a disk. The zero Disk withdraws the request.
func (d Dir) SetDisk(disk Disk) error { return diskFile.Write(d.path("disk.json"), disk) }

// Usable reports whether the group can be given the disk.
func (d Disk) Usable() bool { return d.Device != "" && d.Formatting == "" }

// Keys returns the files in PKI, by name.
func (d Dir) Keys() (map[string][]byte, error) {
	entries, err := os.ReadDir(d.PKI())
	files := map[string][]byte{}
	for _, e := range entries {
		if e.Type().IsRegular() && err == nil {
			files[e.Name()], err = os.ReadFile(filepath.Join(d.PKI(), e.Name()))
		}
	}
	return files, err
}

// SetKeys writes the files that Keys has returned. ca.crt comes last, so an interrupted change of the CA is repeated.
func (d Dir) SetKeys(files map[string][]byte) error {
	err := durable.MakeDir(d.PKI())
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(files))) {
		if err == nil {
			err = durable.Replace(filepath.Join(d.PKI(), filepath.Base(name)), files[name], 0o600)
		}
	}
	return err
}
