// Package archive reads and writes the files of a checkpoint.
//
// It never follows a symbolic link, because the files may belong to a user who is less privileged than the agent.
package archive

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Limits of one resource's checkpoints.
const (
	MaxBytes   = 4 << 20
	MaxEntries = 2000
	// maxPath bounds the names, which MaxBytes does not count.
	maxPath = 1024
	// aclEntryBytes is what an entry of an ACL counts toward MaxBytes.
	aclEntryBytes = 32
)

// rootsRecord is the PAX record that lists the saved paths, so that an absent one can be told from one that was not saved.
const rootsRecord = "QUORATE.paths"

// aclsRecord is the PAX record that is present if Archive.HasACLs is true.
const aclsRecord = "QUORATE.acls"

// modeBits are the parts of a mode that chmod sets.
const modeBits = fs.ModePerm | fs.ModeSetuid | fs.ModeSetgid | fs.ModeSticky

// Entry is a regular file, a directory or a symbolic link.
type Entry struct {
	// Path is absolute.
	Path string
	Mode fs.FileMode
	Owner
	// ACLs are the access ACL and the default ACL.
	ACLs [2]ACL
	// Data is the content of a file, or the target of a link.
	Data []byte
}

// Archive is the state of some paths.
type Archive struct {
	Roots []string
	// HasACLs is true if ACLs were saved. Otherwise a restore neither sets nor removes any.
	HasACLs bool
	// Entries are in the order of a depth-first walk.
	Entries []Entry
}

// Within reports whether p is root or lies below it.
func Within(p, root string) bool { return p == root || strings.HasPrefix(p, root+"/") }

// Roots sorts paths and drops those that lie below another.
func Roots(paths []string) []string {
	var roots []string
	for _, p := range slices.Sorted(slices.Values(paths)) {
		if !slices.ContainsFunc(roots, func(root string) bool { return Within(p, root) }) {
			roots = append(roots, p)
		}
	}
	return roots
}

// Covered returns the parts of paths about which the archive has information.
func (a *Archive) Covered(paths []string) []string {
	var covered []string
	for _, p := range paths {
		for _, root := range a.Roots {
			if Within(p, root) {
				covered = append(covered, p)
			} else if Within(root, p) {
				covered = append(covered, root)
			}
		}
	}
	return Roots(covered)
}

// Vacant reports whether the path is missing, an empty file, or a directory without any file or link below it.
func (a *Archive) Vacant(p string) bool {
	return !slices.ContainsFunc(a.Entries, func(e Entry) bool {
		return Within(e.Path, p) && !e.Mode.IsDir() && (e.Path != p || len(e.Data) > 0)
	})
}

// Has reports whether the archive has an entry at the path.
func (a *Archive) Has(p string) bool {
	return slices.ContainsFunc(a.Entries, func(e Entry) bool { return e.Path == p })
}

// Digest identifies an encoded archive.
func Digest(encoded []byte) string {
	sum := sha256.Sum256(encoded)
	return hex.EncodeToString(sum[:])
}

// Encode returns the archive in tar format. Equal archives have equal encodings.
func (a *Archive) Encode() ([]byte, error) {
	var buffer bytes.Buffer
	w := tar.NewWriter(&buffer)
	roots := map[string]string{rootsRecord: strings.Join(a.Roots, "//")} // no clean path contains the separator
	if a.HasACLs {
		roots[aclsRecord] = "1"
	}
	if err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeXGlobalHeader, PAXRecords: roots}); err != nil {
		return nil, fmt.Errorf("encoding the list of paths: %w", err)
	}
	for i := range a.Entries {
		e := &a.Entries[i]
		h := e.header()
		err := w.WriteHeader(h)
		if err == nil {
			_, err = w.Write(e.Data[:h.Size])
		}
		if err != nil {
			return nil, fmt.Errorf("encoding %q: %w", e.Path, err)
		}
	}
	err := w.Close()
	return buffer.Bytes(), err
}

func (e *Entry) header() *tar.Header {
	h := &tar.Header{Name: e.Path[1:], Mode: int64(e.Mode.Perm()), Uid: e.UID, Gid: e.GID, Uname: e.User, Gname: e.Group}
	for _, bit := range specialBits {
		if e.Mode&bit.mode != 0 {
			h.Mode |= bit.unix
		}
	}
	h.PAXRecords = map[string]string{}
	for i, acl := range e.ACLs {
		if len(acl) > 0 {
			h.PAXRecords[aclKinds[i].record] = acl.String()
		}
	}
	switch e.Mode.Type() {
	case fs.ModeDir:
		h.Typeflag = tar.TypeDir
	case fs.ModeSymlink:
		h.Typeflag, h.Linkname = tar.TypeSymlink, string(e.Data)
	default:
		h.Typeflag, h.Size = tar.TypeReg, int64(len(e.Data))
	}
	return h
}

// Decode reads what Encode wrote.
func Decode(encoded []byte) (*Archive, error) {
	r := tar.NewReader(bytes.NewReader(encoded))
	h, err := r.Next()
	if err != nil || h.Typeflag != tar.TypeXGlobalHeader {
		return nil, errors.Join(errors.New("the save does not begin with its list of paths"), err)
	}
	a := &Archive{Roots: strings.Split(h.PAXRecords[rootsRecord], "//"), HasACLs: h.PAXRecords[aclsRecord] != ""}
	if i := slices.IndexFunc(a.Roots, func(root string) bool { return !validPath(root) }); i >= 0 {
		return nil, fmt.Errorf("the save has an invalid path %q", a.Roots[i])
	}
	for room := int64(MaxBytes); ; room -= h.Size {
		if h, err = r.Next(); errors.Is(err, io.EOF) {
			return a, nil
		} else if err != nil {
			return nil, fmt.Errorf("reading the save: %w", err)
		}
		e := Entry{Path: "/" + h.Name, Mode: h.FileInfo().Mode(), Owner: Owner{UID: h.Uid, GID: h.Gid, User: h.Uname, Group: h.Gname}}
		if h.Size < 0 || h.Size > room || !a.admits(&e) {
			return nil, fmt.Errorf("the save has an invalid entry %q", e.Path)
		}
		if err := e.decode(h, r); err != nil {
			return nil, fmt.Errorf("reading %q from the save: %w", e.Path, err)
		}
		a.Entries = append(a.Entries, e)
	}
}

// decode reads the entry's ACLs and data.
func (e *Entry) decode(h *tar.Header, content io.Reader) (err error) {
	for i, kind := range aclKinds {
		if e.ACLs[i], err = parseACL(h.PAXRecords[kind.record]); err != nil {
			return err
		}
	}
	e.Data, err = io.ReadAll(content)
	if e.Mode.Type() == fs.ModeSymlink {
		e.Data = []byte(h.Linkname)
	}
	return err
}

func (a *Archive) admits(e *Entry) bool {
	return len(a.Entries) < MaxEntries && supported(e.Mode) && validPath(e.Path) &&
		slices.ContainsFunc(a.Roots, func(root string) bool { return Within(e.Path, root) })
}

// validPath makes Within reliable: no path can leave its prefix through "..".
func validPath(p string) bool { return path.IsAbs(p) && p != "/" && path.Clean(p) == p }

// supported excludes sockets, pipes and devices.
func supported(mode fs.FileMode) bool {
	return mode.IsRegular() || mode.Type() == fs.ModeDir || mode.Type() == fs.ModeSymlink
}
