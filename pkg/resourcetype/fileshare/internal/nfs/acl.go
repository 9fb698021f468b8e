package nfs

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

const (
	searchFormat = 1
	// modeACLSize is the size of an ACL that says no more than a mode: a header and three entries.
	modeACLSize = 4 + 3*8
	// A search of up to smallTree files is repeated at every check. After a larger one comes a pause of pauseFactor times its duration.
	smallTree, pauseFactor = 2000, 100
)

// enforcesACLs reports whether a build of Ganesha's VFS module reads POSIX ACLs and passes them to the server's access check. That
// is a build option (ENABLE_VFS_POSIX_ACL), which the version does not tell. Nor does the protocol: a build with
// ENABLE_VFS_DEBUG_ACL offers ACLs to clients, but keeps them in memory and never reads those of the files.
func enforcesACLs(module string) bool {
	file, err := elf.Open(module)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	symbols, _ := file.DynamicSymbols()
	uses := func(name string) bool {
		return slices.ContainsFunc(symbols, func(s elf.Symbol) bool { return s.Name == name })
	}
	return uses("acl_get_fd") && uses("nfs4_acl_new_entry")
}

// aclSearch is the result of the last search of a large share. It is on the disk, so that a failover starts no new search.
type aclSearch struct {
	// Found is the path of a file with an ACL.
	Found string `json:"found,omitempty"`
	// Next is when a search that found none is repeated.
	Next time.Time `json:"next,omitzero"`
}

func searchPath(stateDir string, share *backend.Share) string {
	return filepath.Join(stateDir, "acls-"+exportKey(share.Exports[0]))
}

func lastSearch(stateDir string, share *backend.Share) aclSearch {
	var last aclSearch
	if raw, err := os.ReadFile(searchPath(stateDir, share)); err == nil {
		_ = fileformat.Unmarshal(raw, searchFormat, &last) // without it, the search is repeated
	}
	return last
}

// warnOfACLs is refuseACLs for a running share.
func warnOfACLs(ctx context.Context, stateDir string, share *backend.Share) error {
	if last := lastSearch(stateDir, share); last.Found == "" && time.Now().Before(last.Next) {
		return nil
	}
	return refuseACLs(ctx, stateDir, share, func(int) {})
}

// refuseACLs fails if the share has an ACL that this host's server would ignore, unless the spec accepts that.
func refuseACLs(ctx context.Context, stateDir string, share *backend.Share, progress func(files int)) error {
	if optionsOf(&share.Spec).AllowUnenforcedACLs {
		return nil
	}
	if _, module, _ := findServer(); module == "" || enforcesACLs(module) {
		return nil // Start reports a missing server
	}
	found := lastSearch(stateDir, share).Found
	if !sharedisk.Within(filepath.Clean(found), share.Spec.Path) || !stillHasACL(found) {
		var err error
		if found, err = searchACLs(ctx, stateDir, share, progress); err != nil {
			return fmt.Errorf("searching %s for POSIX ACLs: %w", share.Spec.Path, err)
		}
	}
	if found == "" {
		return nil
	}
	return problem.WithCode(problem.ACLsNotEnforced, fmt.Errorf(
		"POSIX ACLs are not enforced by this host's NFS-Ganesha, so clients can get access that the ACL of %.300q "+
			"forbids: remove the share's ACLs, install a build that enforces them, or set nfs.allowUnenforcedACLs",
		found))
}

// searchACLs returns the path of the share's first file or directory with an ACL, or "".
func searchACLs(ctx context.Context, stateDir string, share *backend.Share, progress func(files int)) (found string, err error) {
	top, err := openDirectory(share.Spec.Path, unix.RESOLVE_NO_SYMLINKS)
	if errors.Is(err, unix.ELOOP) {
		return "", nil // Prepare refuses such a path
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = top.Close() }()
	began, files := time.Now(), 0
	check := func(dir *os.File, name string) error {
		files++
		if files%smallTree == 0 {
			progress(files)
		}
		has, err := hasACL(dir, name)
		if has {
			found = filepath.Join(dir.Name(), name)
			return fs.SkipAll
		}
		return err
	}
	err = visitor{file: check, directory: func(dir *os.File) error { return check(dir, ".") }}.walk(ctx, top, maxDepth)
	if err != nil && found == "" {
		return "", err
	}
	raw, err := fileformat.Marshal(searchFormat, aclSearch{Found: found, Next: time.Now().Add(pauseFactor * time.Since(began))})
	if err == nil && files > smallTree {
		_ = durable.Replace(searchPath(stateDir, share), raw, 0o600) // the disk may be full
	}
	return found, err
}

func stillHasACL(path string) bool {
	dir, err := openDirectory(filepath.Dir(path), unix.RESOLVE_NO_SYMLINKS)
	if err != nil {
		return false
	}
	defer func() { _ = dir.Close() }()
	has, _ := hasACL(dir, filepath.Base(path))
	return has
}

// hasACL reports whether a file has, or a directory passes on, permissions that a mode cannot express.
func hasACL(dir *os.File, name string) (bool, error) {
	for _, attribute := range []string{"system.posix_acl_access", "system.posix_acl_default"} {
		size, err := unix.Lgetxattr(datadir.Name(dir)+"/"+name, attribute, nil)
		switch {
		case errors.Is(err, unix.ENODATA), errors.Is(err, unix.EOPNOTSUPP), vanished(err):
		case err != nil:
			return false, &fs.PathError{Op: "getxattr", Path: filepath.Join(dir.Name(), name), Err: err}
		case size > modeACLSize:
			return true, nil
		}
	}
	return false, nil
}
