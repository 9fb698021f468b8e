package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/lab/enter"
)

// Systemd describes a host that boots a distribution's root file system with systemd as process 1.
type Systemd struct {
	// Root is the writable root file system, which persists across boots.
	Root string `json:"root"`
	// Syslog is the datagram socket to which journald forwards its messages.
	Syslog string `json:"syslog"`
}

// systemdSteps build the file system of a host that boots systemd.
var systemdSteps = []func(string, *Spec) error{
	mountDistribution, mountKernel, makeDevices, protectMachine, copySettings,
	bindOwn, mountLocalDisk, writeIdentity, linkSyslog, writeUnits,
}

func mountDistribution(root string, spec *Spec) error {
	if err := bind(root, Bind{Source: spec.Systemd.Root, Target: "/"}); err != nil {
		return err
	}
	// The options are those that systemd would choose.
	return mount("tmpfs", filepath.Join(root, "/run"), "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=755,size=20%,nr_inodes=800k")
}

// protectMachine makes the kernel settings that no namespace isolates read-only. A read-only /sys also tells systemd
// that there is no udev.
func protectMachine(root string, _ *Spec) error {
	for _, b := range []Bind{
		{Source: "/proc/sys", Target: "/proc/sys", ReadOnly: true},
		// These show the namespaces of the process that opens them, whichever mount they come from.
		{Source: "/proc/sys/net", Target: "/proc/sys/net"},
		{Source: "/proc/sys/kernel/hostname", Target: "/proc/sys/kernel/hostname"},
	} {
		if err := bind(root, b); err != nil {
			return err
		}
	}
	if err := unix.Mount("", filepath.Join(root, "/sys"), "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""); err != nil {
		return fmt.Errorf("make /sys read-only: %w", err)
	}
	return os.Remove(filepath.Join(root, "/dev/kmsg"))
}

func linkSyslog(root string, spec *Spec) error {
	const socket = "/dev/lab-syslog" // systemd leaves mounts below /dev in place at shutdown
	dir := filepath.Join(root, "/run/systemd/journal")
	return errors.Join(
		bind(root, Bind{Source: spec.Systemd.Syslog, Target: socket}),
		os.MkdirAll(dir, 0o755),
		os.Symlink(socket, filepath.Join(dir, "syslog")))
}

func unitName(process string) string {
	switch process {
	case "containerd", "kubelet", "kube-proxy": // Quorate's units are ordered by their real names
		return process + ".service"
	}
	return "quorate-" + process + ".service"
}

// writeUnits writes a unit for each process that has a command line. The others get their unit from a package.
func writeUnits(root string, spec *Spec) error {
	dir := filepath.Join(root, "/run/systemd/system")
	errs := []error{os.MkdirAll(dir, 0o755)}
	for _, p := range spec.Processes {
		if len(p.Args) == 0 {
			continue
		}
		restart := "no"
		if p.Restart {
			restart = "always"
		}
		unit := fmt.Sprintf(unitTemplate, p.Name, unitWords(p.Args), unitWords(p.Env), restart)
		errs = append(errs, os.WriteFile(filepath.Join(dir, unitName(p.Name)), []byte(unit), 0o644))
	}
	return errors.Join(errs...)
}

// The colon before the command turns off variable expansion.
const unitTemplate = `[Unit]
Description=Quorate lab: %[1]s
After=network.target
Before=quorate-shutdown.service
StartLimitIntervalSec=0

[Service]
ExecStart=:/usr/bin/env %[2]s
Environment=%[3]s
SyslogIdentifier=quorate-%[1]s
Restart=%[4]s
TimeoutStopSec=10s
`

func unitWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = strconv.Quote(strings.ReplaceAll(word, "%", "%%"))
	}
	return strings.Join(quoted, " ")
}

// prepareSystemd locks the calling thread and gives it the control group namespace and the capabilities that systemd
// inherits from it.
func prepareSystemd(pods *Pods) error {
	runtime.LockOSThread()
	unified, err := joinGroups(pods)
	if err != nil {
		return err
	}
	if err := unix.Unshare(unix.CLONE_NEWCGROUP); err != nil {
		return fmt.Errorf("create the control group namespace: %w", err)
	}
	return errors.Join(joinGroup(filepath.Join(unified, enter.SystemdGroup)), enter.DropMachineCapabilities())
}

// becomeSystemd answers the daemon and replaces this process.
func becomeSystemd(out *json.Encoder, pods *Pods) error {
	if err := prepareSystemd(pods); err != nil {
		return errors.Join(err, out.Encode(response{Error: err.Error()}))
	}
	if err := out.Encode(response{}); err != nil {
		return err
	}
	// Without the variable "container", systemd-shutdown would detach every loop device of the machine and turn its swap off.
	const path = "/lib/systemd/systemd"
	return fmt.Errorf("execute %s: %w", path, syscall.Exec(path, []string{path}, []string{"container=quorate-lab"}))
}
