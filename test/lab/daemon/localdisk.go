package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/quorate/quorate/test/lab/array"
	"github.com/quorate/quorate/test/lab/host"
)

// createLocalDisk gives a node a formatted disk of its own. The disk is an array with a single port, so a power cut stops its writes
// in the same way as those to shared disks.
func (d *Daemon) createLocalDisk(ctx context.Context, h *hostState) (err error) {
	if d.options.LocalDiskSize == 0 {
		return nil
	}
	if h.local, err = array.New(filepath.Join(d.layout.Host(h.name), "local-backing"), 1, d.options.LocalDiskSize); err != nil {
		return err
	}
	mkfs := exec.CommandContext(ctx, "/sbin/mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", h.local.Backing(1))
	if out, err := mkfs.CombinedOutput(); err != nil {
		return fmt.Errorf("format the local disk of %s: %w: %s", h.name, err, out)
	}
	return nil
}

// localDisk describes a node's local disk to its init process, or is nil.
func (d *Daemon) localDisk(h *hostState) *host.LocalDisk {
	if h.local == nil {
		return nil
	}
	return &host.LocalDisk{
		File:        filepath.Join(d.layout.Host(h.name), "local", array.DiskName(1)),
		Directories: []string{stateDir, "/var/lib/postgresql", "/srv"},
	}
}

// addBackupShare gives the hosts with local disks one common directory, which stands for a backup server's NFS export.
func (d *Daemon) addBackupShare(h *hostState, spec *host.Spec) error {
	if h.local == nil {
		return nil
	}
	dir := d.layout.Host("backup-share")
	spec.Binds = append(spec.Binds, host.Bind{Source: dir, Target: "/mnt/backup"})
	return errors.Join(os.MkdirAll(dir, 0o755), os.Chmod(dir, os.ModeSticky|0o777))
}

// ports returns a host's ports to disks, by the directory in which each is mounted.
func (d *Daemon) ports(h *hostState) map[string]*array.Port {
	ports := map[string]*array.Port{}
	if h.node {
		ports[filepath.Join(d.layout.Host(h.name), "array")] = d.disks.Port(h.name)
	}
	if h.local != nil {
		ports[filepath.Join(d.layout.Host(h.name), "local")] = h.local.Port(h.name)
	}
	return ports
}

// cutDisks returns once no write of the host can reach any disk.
func (d *Daemon) cutDisks(h *hostState) {
	for _, port := range d.ports(h) {
		port.Cut()
	}
}
