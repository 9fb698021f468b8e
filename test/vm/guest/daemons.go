package guest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

const (
	udevControl   = "/run/udev/control"
	multipathConf = "/etc/multipath.conf"
)

// daemon runs a program until the test ends, and logs its output if the test has failed.
func daemon(t testing.TB, name string, args ...string) {
	t.Helper()
	var output bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", name, &output)
		}
	})
}

// StartUdev runs udev with Debian's rules until the test ends. It handles the disks that exist already, as at boot. From then
// on /dev/disk/by-id is filled, and LVM activates the volume groups of new disks.
func StartUdev(t testing.TB) {
	t.Helper()
	if _, err := os.Stat(udevControl); err == nil {
		return
	}
	takeDown(t, func() error { return os.RemoveAll(filepath.Dir(udevControl)) })
	daemon(t, "/usr/lib/systemd/systemd-udevd")
	Eventually(t, "udev", func() bool {
		_, err := os.Stat(udevControl)
		return err == nil
	})
	Run(t, "udevadm", "trigger", "--action=add", "--subsystem-match=block", "--sysname-match=sd*")
	SettleUdev(t)
}

// SettleUdev waits until udev has handled all events so far.
func SettleUdev(t testing.TB) {
	t.Helper()
	Run(t, "udevadm", "settle")
}

// MultipathdConfig is how multipathd differs from Debian's default settings. The zero value changes nothing.
type MultipathdConfig struct {
	// OtherHosts are paths that stand for other hosts. They lead to the same LUN, so multipathd would add them to its map.
	OtherHosts []string
	// QueueForever sets "no_path_retry queue", the built-in default for many arrays: without a path, I/O hangs for ever.
	QueueForever bool
}

func (c MultipathdConfig) String() string {
	var text strings.Builder
	text.WriteString("blacklist {\n")
	for _, path := range c.OtherHosts {
		fmt.Fprintf(&text, "\tdevnode \"^%s$\"\n", filepath.Base(path))
	}
	text.WriteString("}\n")
	if c.QueueForever {
		text.WriteString("overrides {\n\tno_path_retry queue\n}\n")
	}
	return text.String()
}

// StartMultipathd runs udev and multipathd until the test ends, and returns the map over the path's LUN, such as
// /dev/mapper/36001405.... The map has all paths to the LUN but those of other hosts, including paths that are added later.
// Call it after LUN.Path, so that the map is removed before its paths.
func StartMultipathd(t testing.TB, config MultipathdConfig, path string) string {
	t.Helper()
	Modprobe(t, "dm-multipath", "dm-service-time", "scsi_dh_alua")
	put(t, config.String(), multipathConf)
	takeDown(t, removing(multipathConf), func() error { return os.RemoveAll("/etc/multipath") })
	StartUdev(t)
	wwid := strings.TrimSpace(Run(t, "/usr/lib/udev/scsi_id", "--whitelisted", "--device", path))
	Run(t, "multipath", "-a", wwid) // by default, multipathd only maps the disks that are listed in its wwids file
	takeDown(t, func() error { return removeMap(wwid) })
	daemon(t, "multipathd", "-d", "-s")
	device := filepath.Join("/dev/mapper", wwid)
	Eventually(t, "the map "+device, func() bool {
		_, err := os.Stat(device)
		return err == nil && PathUsable(t, path)
	})
	SettleUdev(t)
	return device
}

// removeMap removes a map and its partitions. I/O that the map has queued fails.
func removeMap(name string) error {
	_ = After("dmsetup", "message", name, "0", "fail_if_no_path")
	_ = After("udevadm", "settle")
	if out, err := runAfter("multipath", "-f", name); err != nil {
		return fmt.Errorf("multipath -f %s: %w: %s", name, err, strings.TrimSpace(out))
	}
	return nil
}

// PathUsable reports whether multipathd has the path in a map, and the kernel may send I/O through it.
func PathUsable(t testing.TB, path string) bool {
	t.Helper()
	out, _ := Try(t, "multipathd", "show", "paths", "raw", "format", "%d %t") // it fails while the daemon starts
	return strings.Contains("\n"+out, "\n"+filepath.Base(path)+" active")
}
