package forks

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	tablespaceDir = "pg_tblspc"
	// savedPrefix marks a saved file in a tablespace. A hard link cannot leave that file system for the store.
	savedPrefix = hiddenPrefix + "saved."
	// maxVersionSize bounds the read of PG_VERSION.
	maxVersionSize = 16
)

// linkPrefix, followed by a file's name, identifies a saved file.
func (d database) linkPrefix() string { return filepath.Join(d.tablespace, d.oid) + "-" }

// savedAt returns the place of a saved file, as arguments of linkat.
func (d database) savedAt(store, name string) (dir int, path string) {
	if d.tablespace != "" {
		return d.fd(), savedPrefix + name
	}
	return unix.AT_FDCWD, filepath.Join(store, d.linkPrefix()+name)
}

// Release deletes the links that Save has created. Those in a tablespace that it cannot reach only take up space.
func Release(data, store string) error {
	_ = eachDatabase(data, func(d database) (err error) {
		for _, name := range d.names {
			if strings.HasPrefix(name, savedPrefix) {
				err = errors.Join(err, unix.Unlinkat(d.fd(), name, 0))
			}
		}
		return err
	})
	return os.RemoveAll(store)
}

func eachInTablespaces(data *os.Root, f func(database) error) error {
	if _, err := data.Stat(tablespaceDir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return visit(data, tablespaceDir, func(links database) (err error) {
		for _, oid := range links.names {
			if isNumber(oid) {
				err = errors.Join(err, eachInTablespace(data, oid, f))
			}
		}
		return err
	})
}

// eachInTablespace skips a volume that is not in its place. No server is started without it.
func eachInTablespace(data *os.Root, oid string, f func(database) error) error {
	root, err := os.OpenRoot(filepath.Join(data.Name(), tablespaceDir, oid))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	if !sameOwner(data, root) {
		return nil
	}
	version, err := versionOf(data)
	if err != nil {
		return err
	}
	inTablespace := func(d database) error {
		d.tablespace = oid
		return f(d)
	}
	return visit(root, ".", func(top database) (err error) {
		for _, name := range top.names {
			if strings.HasPrefix(name, "PG_"+version+"_") { // other versions may share the directory
				err = errors.Join(err, eachBelow(root, name, inTablespace))
			}
		}
		return err
	})
}

func sameOwner(a, b *os.Root) bool {
	first, errFirst := a.Stat(".")
	second, errSecond := b.Stat(".")
	if errFirst != nil || errSecond != nil {
		return false
	}
	return first.Sys().(*syscall.Stat_t).Uid == second.Sys().(*syscall.Stat_t).Uid
}

func versionOf(data *os.Root) (string, error) {
	file, err := data.OpenFile("PG_VERSION", os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return "", fmt.Errorf("finding the tablespaces' directories: %w", err)
	}
	defer file.Close()
	raw, err := io.ReadAll(io.LimitReader(file, maxVersionSize))
	return strings.TrimSpace(string(raw)), err
}
