// Package forks handles the files of unlogged relations. PostgreSQL recognizes such a relation by its init fork: recovery begins by
// deleting the other forks, and ends by copying the init fork to the main one (reinit.c). The user postgres controls
// the data directory, so the only links that are followed are those to that user's tablespaces.
package forks

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// hiddenPrefix makes PostgreSQL and its tools ignore a file.
const hiddenPrefix = "pgsql_tmp.quorate."

// database is the open directory of one database.
type database struct {
	oid   string
	dir   *os.File
	names []string
	// tablespace is its OID, or empty for the default one.
	tablespace string
}

func (d database) fd() int { return int(d.dir.Fd()) }

func isNumber(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

func isInit(name string) bool {
	relation, ok := strings.CutSuffix(name, "_init")
	return ok && isNumber(relation)
}

// unlogged returns the numbers of the relations that have an init fork.
func (d database) unlogged() map[string]bool {
	relations := map[string]bool{}
	for _, name := range d.names {
		if isInit(name) {
			relations[relationOf(name)] = true
		}
	}
	return relations
}

func relationOf(name string) string {
	return name[:strings.IndexAny(name+".", "_.")]
}

func visit(root *os.Root, path string, f func(database) error) error {
	dir, err := root.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(0)
	if err != nil {
		return err
	}
	return f(database{oid: filepath.Base(path), dir: dir, names: names})
}

// eachDatabase visits a database once for each tablespace that it uses.
func eachDatabase(data string, f func(database) error) error {
	root, err := os.OpenRoot(data)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	return errors.Join(eachBelow(root, "base", f), eachInTablespaces(root, f))
}

func eachBelow(root *os.Root, path string, f func(database) error) error {
	return visit(root, path, func(parent database) (err error) {
		for _, oid := range parent.names {
			if isNumber(oid) {
				err = errors.Join(err, visit(root, path+"/"+oid, f))
			}
		}
		return err
	})
}

// Databases returns the OIDs of the databases that have unlogged relations.
func Databases(data string) (oids []string, err error) {
	err = eachDatabase(data, func(d database) error {
		if len(d.unlogged()) > 0 {
			oids = append(oids, d.oid)
		}
		return nil
	})
	return oids, err
}

// Save creates a hard link for each file that recovery would delete, and returns the names of the links.
func Save(data, store string) (links []string, err error) {
	err = eachDatabase(data, func(d database) error {
		unlogged := d.unlogged()
		for _, name := range d.names {
			if !unlogged[relationOf(name)] || isInit(name) {
				continue
			}
			dir, saved := d.savedAt(store, name)
			_ = unix.Unlinkat(dir, saved, 0) // a power cut can bring back a released link
			if err := unix.Linkat(d.fd(), name, dir, saved, 0); err != nil {
				return fmt.Errorf("linking %s/%s: %w", d.dir.Name(), name, err)
			}
			links = append(links, d.linkPrefix()+name)
		}
		if d.tablespace == "" {
			return nil
		}
		return d.dir.Sync()
	})
	return links, err
}

// Restore links the saved files back. It replaces only files of unlogged relations.
func Restore(data, store string, links []string) error {
	missing := len(links)
	err := eachDatabase(data, func(d database) error {
		unlogged := d.unlogged()
		for _, link := range links {
			name, here := strings.CutPrefix(link, d.linkPrefix())
			if !here {
				continue
			}
			if !unlogged[relationOf(name)] {
				return fmt.Errorf("%s/%s no longer belongs to an unlogged relation", d.dir.Name(), name)
			}
			_ = unix.Unlinkat(d.fd(), name, 0) // if it remains, the link fails
			dir, saved := d.savedAt(store, name)
			if err := unix.Linkat(dir, saved, d.fd(), name, 0); err != nil {
				return fmt.Errorf("linking %s/%s: %w", d.dir.Name(), name, err)
			}
			missing--
		}
		return nil
	})
	if err == nil && missing > 0 { // keeping only the others could separate a table from its index
		return fmt.Errorf("the directories of %d saved files are missing", missing)
	}
	return err
}

// HideInit renames the init forks, so that recovery leaves their relations alone.
func HideInit(data string) error { return renameInit(data, "", hiddenPrefix) }

// RevealInit undoes HideInit, or any part of it.
func RevealInit(data string) error { return renameInit(data, hiddenPrefix, "") }

func renameInit(data, from, to string) error {
	return eachDatabase(data, func(d database) error {
		changed := false
		for _, name := range d.names {
			if fork, ok := strings.CutPrefix(name, from); ok && isInit(fork) {
				if err := unix.Renameat(d.fd(), name, d.fd(), to+fork); err != nil {
					return fmt.Errorf("renaming %s/%s: %w", d.dir.Name(), name, err)
				}
				changed = true
			}
		}
		if !changed {
			return nil
		}
		return d.dir.Sync()
	})
}
