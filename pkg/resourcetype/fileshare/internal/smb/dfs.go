package smb

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	linksFile = "links.json"
	// linkPrefix marks a symbolic link as a DFS link for Samba.
	linkPrefix = "msdfs:"
)

// linkRecord lists the DFS links that Quorate has created, so that it never removes one that an administrator has made.
type linkRecord struct {
	// Links are the paths of the links, by the name of the Resource.
	Links map[string][]string `json:"links"`
	// Owners has the identity of the Resource that last used each name. A rename keeps the identity.
	Owners map[string]string `json:"owners,omitempty"`
}

// take removes and returns the links that are recorded for a Resource, under its present name or a former one.
func (r *linkRecord) take(resource resourcetype.Identity) (paths []string) {
	for name, links := range r.Links {
		if owner, known := r.Owners[name]; name == resource.Name || known && owner == resource.UID {
			paths = append(paths, links...)
			delete(r.Links, name)
			delete(r.Owners, name)
		}
	}
	return paths
}

// prepareLinks makes the DFS links in a share's directory match its spec. The caller holds the lock of the state directory.
func prepareLinks(srv *backend.Server, share *backend.Share) error {
	record, path := &linkRecord{}, filepath.Join(srv.StateDir, linksFile)
	if err := readState(path, record); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	old := record.take(share.Resource)
	wanted, err := wantedLinks(share)
	if err != nil || len(old)+len(wanted) == 0 {
		return err
	}
	paths := slices.Sorted(maps.Keys(wanted))
	save := func(paths []string) error {
		if record.Links == nil {
			record.Links = map[string][]string{}
		}
		if record.Owners == nil {
			record.Owners = map[string]string{}
		}
		record.Links[share.Resource.Name] = paths
		record.Owners[share.Resource.Name] = share.Resource.UID
		return writeDurable(path, record)
	}
	// New links are recorded first, so that none is forgotten after a crash.
	if err := save(sortedSet(slices.Concat(old, paths))); err != nil {
		return err
	}
	err = inDirectory(share.Spec.Path, func(dir string) error {
		for _, link := range sortedSet(slices.Concat(old, paths)) {
			if filepath.Dir(link) != share.Spec.Path {
				continue // the share's former directory may belong to another share by now
			}
			if err := setLink(filepath.Join(dir, filepath.Base(link)), wanted[link]); err != nil {
				return fmt.Errorf("updating the DFS link %q: %w", link, err)
			}
		}
		return durable.SyncDir(dir)
	})
	if err != nil {
		return err
	}
	return save(paths)
}

// wantedLinks returns the content of a share's links by path. It fails if a link would replace or hide a file.
func wantedLinks(share *backend.Share) (map[string]string, error) {
	if len(share.Spec.DFSLinks) == 0 {
		return nil, nil
	}
	wanted := map[string]string{}
	for _, link := range share.Spec.DFSLinks {
		var targets []string
		for _, target := range link.Targets {
			targets = append(targets, strings.TrimPrefix(target, `\\`))
		}
		path := filepath.Join(share.Spec.Path, link.Name)
		err := inDirectory(share.Spec.Path, func(dir string) error {
			entry := filepath.Join(dir, link.Name)
			if _, err := os.Lstat(entry); err == nil && readLink(entry) == "" {
				return fmt.Errorf("the DFS link %q would replace %q: move that away, or rename the link", link.Name, path)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		wanted[path] = linkPrefix + strings.Join(targets, ",")
	}
	return wanted, nil
}

// readLink returns the content of a DFS link, or "" if path is anything else.
func readLink(path string) string {
	if content, err := os.Readlink(path); err == nil && strings.HasPrefix(content, linkPrefix) {
		return content
	}
	return ""
}

// setLink creates, changes or, for empty content, removes a DFS link. It leaves any other kind of file alone.
func setLink(path, content string) error {
	switch old := readLink(path); {
	case old == content:
		return nil
	case old == "":
		return os.Symlink(content, path)
	case content == "":
		return os.Remove(path)
	}
	// No temporary subdirectory is used, because a client could replace it with a link.
	temporary := filepath.Join(filepath.Dir(path), "."+rand.Text())
	if err := os.Symlink(content, temporary); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
