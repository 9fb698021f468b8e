package smb

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	// sambaRunDir is where Samba's libraries look for winbindd, whatever smb.conf says. In a namespace it is the server's run directory.
	sambaRunDir = "/run/samba"
	winbindDir  = sambaRunDir + "/winbindd"
	// hostView is the entry of a mirrored directory below which the host's own is mounted.
	hostView = ".host"

	nameServices = "passwd: files winbind\ngroup: files winbind\nhosts: files dns\n"
)

func hostName(srv *backend.Server) string { return strings.ToLower(netbiosName(srv)) }

// replaceSystemFiles gives the calling thread's mount namespace the group's accounts and winbindd instead of the host's. It also
// hides nscd, which would answer with the host's accounts.
func replaceSystemFiles(srv *backend.Server) error {
	unix.Umask(0o022)                     // of this thread; smbd also reads these files while it acts as a user
	hosts, _ := os.ReadFile("/etc/hosts") // a host need not have one
	// smbd resolves its host name for each connection, which must not wait for a DNS server.
	hosts = fmt.Appendf(nil, "127.0.0.1 %[1]s\n::1 %[1]s\n%s", hostName(srv), hosts)
	if err := mirror("/etc", passwdFile, groupFile, "hosts", "nsswitch.conf"); err != nil {
		return err
	}
	if err := mirror("/run", filepath.Base(sambaRunDir), filepath.Base(exportsDir), "nscd"); err != nil {
		return err
	}
	return errors.Join(
		os.Mkdir(exportsDir, 0o755),
		os.Mkdir(sambaRunDir, 0o755),
		unix.Mount(srv.RunDir, sambaRunDir, "", unix.MS_BIND, ""),
		os.Symlink(filepath.Join(sambaRunDir, passwdFile), "/etc/passwd"),
		os.Symlink(filepath.Join(sambaRunDir, groupFile), "/etc/group"),
		os.WriteFile("/etc/hosts", hosts, 0o644),
		os.WriteFile("/etc/nsswitch.conf", []byte(nameServices), 0o644),
	)
}

// hasSystemFiles reports whether replaceSystemFiles has run in the calling thread's namespace. Older agents did not call it.
func hasSystemFiles() bool {
	_, err := os.Lstat(filepath.Join("/etc", hostView))
	return err == nil
}

// mirror covers a top-level directory with links to its entries, except for the omitted ones. Mounts on single files would not last:
// the kernel detaches them in all namespaces when the host replaces the file, as useradd does with /etc/passwd.
func mirror(dir string, omitted ...string) error {
	original, err := unix.OpenTree(unix.AT_FDCWD, dir, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_RECURSIVE)
	if err != nil {
		return &os.PathError{Op: "open_tree", Path: dir, Err: err}
	}
	defer func() { _ = unix.Close(original) }()
	if err := unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=0755"); err != nil {
		return &os.PathError{Op: "mount", Path: dir, Err: err}
	}
	view := filepath.Join(dir, hostView, dir)
	if err := os.MkdirAll(view, 0o755); err != nil {
		return err
	}
	if err := unix.MoveMount(original, "", unix.AT_FDCWD, view, unix.MOVE_MOUNT_F_EMPTY_PATH); err != nil {
		return &os.PathError{Op: "move_mount", Path: view, Err: err}
	}
	// The view's parent stands in for the root, for relative links such as resolv.conf -> ../run/resolv.conf.
	return errors.Join(linkEntries("/", filepath.Dir(view), filepath.Base(dir)), linkEntries(view, dir, omitted...))
}

func linkEntries(source, dir string, omitted ...string) error {
	entries, err := os.ReadDir(source)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if name := entry.Name(); name != hostView && !slices.Contains(omitted, name) {
			if err := os.Symlink(filepath.Join(source, name), filepath.Join(dir, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func hideWinbind() error {
	return unix.Mount("tmpfs", winbindDir, "tmpfs", unix.MS_RDONLY, "mode=0755")
}

func revealWinbind() error {
	if !hasSystemFiles() {
		return errors.New("an older agent has begun the start of smbd")
	}
	if err := unix.Unmount(winbindDir, unix.MNT_DETACH); !errors.Is(err, unix.EINVAL) { // the previous agent may have done it
		return err
	}
	return nil
}
