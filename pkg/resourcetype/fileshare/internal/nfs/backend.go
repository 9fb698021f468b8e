// Package nfs runs NFS-Ganesha as the server of a group's NFS shares.
package nfs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/nfsconf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	// The ports are the same for every group, because the host's rpcbind has one entry for each program.
	nfsPort, mountPort = 2049, 20048
	// gather allows for a second disk that replays its journal. A client that finds its share missing gets stale file handles.
	gather = 15 * time.Second
	// maxSubdirectories keeps starts and reloads short: Ganesha searches lists of all exports for each export.
	maxSubdirectories = 2000
)

// Backend is the backend.Backend for NFS.
type Backend struct{}

// New returns the backend.
func New() *Backend { return &Backend{} }

// Traits implements backend.Backend.
func (*Backend) Traits() backend.Traits {
	return backend.Traits{
		Port: nfsPort, HostService: "nfs-ganesha nfs-server", Gather: gather, MaxSubdirectories: maxSubdirectories,
		StateFiles: []string{persistentFile},
	}
}

// Check implements backend.Backend.
func (*Backend) Check(ctx context.Context, spec *v1alpha1.FileShare) (problems []resourcetype.Problem) {
	if server, _, err := findServer(); err == nil {
		problems = ganesha.Check(ctx, server)
	} else {
		problems = append(problems, resourcetype.Problem{Reason: resourcetype.ReasonToolMissing, Object: program, Message: err.Error()})
	}
	if spec != nil && optionsOf(spec).Version3 && !rpcbindAnswers(ctx) {
		problems = append(problems, resourcetype.Problem{Reason: resourcetype.ReasonToolMissing, Object: "rpcbind", Message: errNoRpcbind.Error()})
	}
	return problems
}

const program = "ganesha.nfsd"

// Before version 4, the clients' records cannot be on the group's disk, and the server's identity cannot be set.
var ganesha = &backend.Software{Name: "NFS-Ganesha", Flag: "-v", Oldest: backend.Version{Major: 4}}

// findServer returns the paths of the server and of its module for local file systems.
func findServer() (path, module string, err error) {
	path, err = exec.LookPath(program)
	if err != nil {
		path, err = exec.LookPath("/usr/bin/" + program)
	}
	if err != nil {
		return "", "", errors.New("NFS shares need " + program + ": install the packages nfs-ganesha and nfs-ganesha-vfs")
	}
	for _, dir := range []string{"lib*", "lib/*"} {
		if found, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "..", dir, "ganesha/libfsalvfs.so")); len(found) > 0 {
			return path, found[0], nil
		}
	}
	return "", "", errors.New("NFS shares need Ganesha's module libfsalvfs.so: install the package nfs-ganesha-vfs")
}

// Inspect implements backend.Backend. A share that has an export id has been served, so nothing here can delay or prevent its failover.
func (*Backend) Inspect(ctx context.Context, srv *backend.Server, share *backend.Share, progress func(files int)) error {
	disk, err := loadPersistent(srv.StateDir)
	if err != nil {
		return err
	}
	if served := disk.IDs[exportKey(share.Exports[0])] != 0; served {
		return nil
	}
	if err := checkTop(share); err != nil {
		return err
	}
	return refuseACLs(ctx, srv.StateDir, share, progress)
}

// checkTop fails if clients could rename Quorate's own directories at the top of a disk.
func checkTop(share *backend.Share) error {
	if !share.WholeDisk {
		return nil
	}
	var top syscall.Stat_t
	if err := syscall.Stat(share.Spec.Path, &top); err != nil {
		return &os.PathError{Op: "stat", Path: share.Spec.Path, Err: err}
	}
	othersRename := top.Mode&0o022 != 0 && top.Mode&syscall.S_ISVTX == 0
	if top.Uid != 0 || othersRename {
		return fmt.Errorf("clients could rename the server's state in %s: run chown root and chmod +t on that directory", share.Spec.Path)
	}
	return nil
}

// Prepare implements backend.Backend.
func (*Backend) Prepare(ctx context.Context, srv *backend.Server, share *backend.Share, _ *resourcetype.Instance) error {
	if field, err := nfsconf.Check(&share.Spec); err != nil {
		return fmt.Errorf("fileShare.%s: %w", field, err)
	}
	if err := resolveNew(ctx, srv.StateDir, &share.Spec); err != nil {
		return err
	}
	if errors.Is(syncDirectory(share.Spec.Path), syscall.ELOOP) { // Maintain reports any other failure
		return fmt.Errorf("fileShare.path: NFS-Ganesha follows no symbolic link in %s: give the disk a mountPath without one", share.Spec.Path)
	}
	return nil
}

// Stop implements backend.Backend. It leaves the server to be killed: an orderly shutdown would unregister every group's server
// from rpcbind. Nothing is lost, because the server keeps no data in its own memory.
func (*Backend) Stop(context.Context, *backend.Server) error { return nil }

// Probe implements backend.Backend. It holds no state on the server, so the grace period does not affect it.
func (*Backend) Probe(ctx context.Context, srv *backend.Server, share *backend.Share) error {
	run, err := loadRun(srv)
	if err != nil {
		return err
	}
	c, err := dialNFS(ctx, run.Address)
	if err != nil {
		return err
	}
	defer c.close()
	if share == nil {
		return c.lookUp("")
	}
	if err := run.lacks(share.Exports[:1]); err != nil {
		return err
	}
	if err := c.lookUp(share.Spec.ShareName); err != nil {
		return fmt.Errorf("%w; see %s", err, srv.LogPath)
	}
	return nil
}

// Maintain implements backend.Backend.
func (*Backend) Maintain(ctx context.Context, srv *backend.Server, share *backend.Share, _ *resourcetype.Instance) error {
	run, err := loadRun(srv)
	if err != nil {
		return err
	}
	notes := []error{resolveAgain(ctx, srv.StateDir, &share.Spec), syncTree(ctx, srv.StateDir, share.Exports[0]), checkTop(share)}
	notes = slices.Insert(notes, 0, warnOfACLs(ctx, srv.StateDir, share)) // a long status message loses its end
	if err := run.lacks(share.Exports); err != nil {
		notes = append(notes, err, backend.ErrOutdated)
	}
	if optionsOf(&share.Spec).Version3 && !run.Version3 {
		notes = append(notes, fmt.Errorf("NFSv3 is off until the server next starts, because it found no rpcbind, or port %d in use", mountPort))
	}
	if run.SteerError != "" {
		notes = append(notes, fmt.Errorf("NFS is served on %s only: %s", run.Address, run.SteerError))
	}
	disk, err := loadPersistent(srv.StateDir)
	if err != nil {
		return errors.Join(append(notes, err)...)
	}
	server, _, _ := findServer()
	installed, _ := ganesha.Version(ctx, server) // Check reports both errors
	notes = append(notes, run.timingNotes(timingOf(srv.Shares, !disk.PtraceOptIn), share, installed)...)
	return errors.Join(notes...)
}

// Apply implements backend.Backend.
func (*Backend) Apply(ctx context.Context, srv *backend.Server, _ []backend.Share) error {
	run, err := loadRun(srv)
	if err != nil {
		return err
	}
	if !slices.Contains(srv.Addresses, run.Address) {
		return fmt.Errorf("%w: no share depends on %s any more", backend.ErrRestart, run.Address)
	}
	disk, err := loadPersistent(srv.StateDir)
	if err != nil {
		return err
	}
	exports, err := disk.exports(srv)
	if err != nil {
		return err
	}
	run.serveAddresses(srv)
	// A reload adds exports before it removes any, so a name that passes to another directory is freed by a reload of its own.
	kept := slices.DeleteFunc(slices.Clone(exports), func(e export) bool { id, known := run.IDs[e.Name]; return known && id != e.id })
	if len(kept) < len(exports) {
		if err := reload(ctx, srv, run, kept); err != nil {
			return err
		}
	}
	return reload(ctx, srv, run, exports)
}

func optionsOf(spec *v1alpha1.FileShare) v1alpha1.NFSOptions {
	if spec.NFS == nil {
		return v1alpha1.NFSOptions{}
	}
	return *spec.NFS
}
