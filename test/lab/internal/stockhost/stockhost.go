// Package stockhost prepares the disks of lab hosts that boot Debian with systemd, and copies their journals to the
// lab's log files. Its functions run in the lab daemon's mount and network namespaces.
package stockhost

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"uuid"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/lab/network"
)

// masked are the units that would act on the machine's kernel or disks, or try to reach the internet.
var masked = []string{
	"systemd-binfmt.service", "proc-sys-fs-binfmt_misc.automount", "proc-sys-fs-binfmt_misc.mount",
	"systemd-modules-load.service", "systemd-pstore.service", "systemd-random-seed.service",
	"systemd-journald-audit.socket", "systemd-udevd.service", "systemd-udev-trigger.service",
	"sys-kernel-config.mount", "sys-kernel-debug.mount", "sys-kernel-tracing.mount", "sys-fs-fuse-connections.mount",
	"dev-hugepages.mount", "getty.target", "fstrim.timer", "e2scrub_all.timer", "e2scrub_reap.service",
	"apt-daily.timer", "apt-daily-upgrade.timer",
}

// Config describes one host.
type Config struct {
	// Name is the host name, and HostsFile the content of /etc/hosts.
	Name, HostsFile string
	// Number is the last part of the host's addresses. Client is the number of the client host.
	Number, Client int
	// ResetButton replaces /proc/sysrq-trigger for an agent whose settings have no QUORATE_ARGS.
	ResetButton string
	// Bridge puts the host's addresses on the clients' network on a bridge.
	Bridge bool
}

// MountRoot mounts a writable overlay of the image on dir. The image is never modified.
func MountRoot(image, dir string) error {
	upper, work := dir+".upper", dir+".work"
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.MkdirAll(upper, 0o755), os.MkdirAll(work, 0o755)); err != nil {
		return err
	}
	escape := strings.NewReplacer(`\`, `\\`, ",", `\,`, ":", `\:`).Replace

	// Without redirect_dir, a host could not rename the image's directories, as it can on a real disk.
	options := fmt.Sprintf("redirect_dir=on,lowerdir=%s,upperdir=%s,workdir=%s", escape(image), escape(upper), escape(work))
	if err := unix.Mount("overlay", dir, "overlay", 0, options); err != nil {
		return fmt.Errorf("mount an overlay of %s: %w", image, err)
	}
	return nil
}

// MountDisk mounts a separate file system on dir, which a host can fill, shrink or remount without affecting others.
func MountDisk(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "mode=755,size=1g"); err != nil {
		return fmt.Errorf("mount tmpfs on %s: %w", dir, err)
	}
	return nil
}

// Configure writes what an installer would into a new root file system: names, machine ID and network configuration.
func Configure(root string, c Config) error {
	files := map[string]string{
		"etc/hostname":   c.Name + "\n",
		"etc/hosts":      c.HostsFile,
		"etc/machine-id": strings.ReplaceAll(uuid.NewV4().String(), "-", "") + "\n",
	}
	files["etc/systemd/system.conf.d/lab.conf"] = "[Manager]\nDefaultEnvironment=QUORATE_ARGS=--sysrq-trigger=" + c.ResetButton + "\n"
	files["etc/systemd/journald.conf.d/lab.conf"] = "[Journal]\nForwardToSyslog=yes\n"
	files["etc/tmpfiles.d/lab.conf"] = "d /var/log/nginx\nd /var/log/libvirt/qemu\n" // the lab replaces /var/log
	for _, n := range network.Networks() {
		files["etc/systemd/network/50-"+n.Interface()+".network"] = n.NetworkdFile(c.Number, c.Client)
	}
	if c.Bridge {
		addBridge(files)
	}
	errs := []error{writeFiles(root, files)}
	for _, unit := range masked {
		errs = append(errs, os.Symlink(os.DevNull, filepath.Join(root, "etc/systemd/system", unit)))
	}
	return errors.Join(errs...)
}

// addBridge moves the configuration of lan0 to the bridge br0, and makes lan0 a port of that bridge.
func addBridge(files map[string]string) {
	const dir = "etc/systemd/network/"
	files[dir+"50-br0.netdev"] = "[NetDev]\nName=br0\nKind=bridge\n"
	files[dir+"50-br0.network"] = strings.Replace(files[dir+"50-lan0.network"], "Name=lan0", "Name=br0", 1)
	files[dir+"50-lan0.network"] = "[Match]\nName=lan0\n\n[Network]\nBridge=br0\n"
}

func writeFiles(root string, files map[string]string) error {
	var errs []error
	for name, content := range files {
		path := filepath.Join(root, name)
		errs = append(errs, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644))
	}
	return errors.Join(errs...)
}
