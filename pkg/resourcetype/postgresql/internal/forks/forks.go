// Package forks handles the files of unlogged relations. PostgreSQL recognizes such a relation by its init fork: recovery begins by
// deleting the other forks, and ends by copying the init fork to the main one (reinit.c). No operation follows a link out of the data
// directory, whose content the user postgres controls.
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

func eachDatabase(data string, f func(database) error) error {
	root, err := os.OpenRoot(data)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	return visit(root, "base", func(base database) (err error) {
		for _, oid := range base.names {
			if isNumber(oid) {
				err = errors.Join(err, visit(root, "base/"+oid, f))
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
	return append(oids, inTablespaces(data)...), err
}

// inTablespaces is Databases for the relations in tablespaces. It only reads names, so it may follow links.
func inTablespaces(data string) (oids []string) {
	dirs, _ := filepath.Glob(filepath.Join(data, "pg_tblspc/*/PG_*/*"))
	for _, dir := range dirs {
		if found, _ := filepath.Glob(filepath.Join(dir, "*_init")); len(found) > 0 && isNumber(filepath.Base(dir)) {
			oids = append(oids, filepath.Base(dir))
		}
	}
	return oids
}

// Save creates a hard link in store for each file that recovery would delete, and returns the names of the links.
func Save(data, store string) (links []string, err error) {
	if len(inTablespaces(data)) > 0 { // saving only the others could separate a table from its index
		return nil, errors.New("some are in a tablespace")
	}
	err = eachDatabase(data, func(d database) error {
		unlogged := d.unlogged()
		for _, name := range d.names {
			if !unlogged[relationOf(name)] || isInit(name) {
				continue
			}
			link := d.oid + "-" + name
			if err := unix.Linkat(d.fd(), name, unix.AT_FDCWD, filepath.Join(store, link), 0); err != nil {
				return fmt.Errorf("linking base/%s/%s: %w", d.oid, name, err)
			}
			links = append(links, link)
		}
		return nil
	})
	return links, err
}

// Restore links the saved files back. It replaces only files of unlogged relations.
func Restore(data, store string, links []string) error {
	return eachDatabase(data, func(d database) error {
		unlogged := d.unlogged()
		for _, link := range links {
			name, here := strings.CutPrefix(link, d.oid+"-")
			if !here {
				continue
			}
			if !unlogged[relationOf(name)] {
				return fmt.Errorf("base/%s/%s no longer belongs to an unlogged relation", d.oid, name)
			}
			_ = unix.Unlinkat(d.fd(), name, 0) // if it remains, the link fails
			if err := unix.Linkat(unix.AT_FDCWD, filepath.Join(store, link), d.fd(), name, 0); err != nil {
				return fmt.Errorf("linking base/%s/%s: %w", d.oid, name, err)
			}
		}
		return nil
	})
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
					return fmt.Errorf("renaming base/%s/%s: %w", d.oid, name, err)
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
