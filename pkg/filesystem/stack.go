package filesystem

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/outside"
)

const sysBlock = "/sys/class/block"

// targetSettings are the files that name the devices of the kernel's SCSI and NVMe targets.
var targetSettings = []string{
	"/sys/kernel/config/target/core/*/*/info",
	"/sys/kernel/config/nvmet/subsystems/*/namespaces/*/device_path",
}

// stack returns the device and all block devices that pass their writes on to it.
func (p Place) stack() []Place {
	stack := []Place{p}
	for i := 0; i < len(stack); i++ {
		for _, name := range append(stack[i].claimants(), stack[i].loops()...) {
			upper := Place{Device: "/dev/" + name}
			number, _ := os.ReadFile(filepath.Join(sysBlock, name, "dev")) // the device may have been removed
			_, err := fmt.Sscanf(string(number), "%d:%d", &upper.Major, &upper.Minor)
			if err == nil && !includes(stack, upper.number()) {
				stack = append(stack, upper)
			}
		}
	}
	return stack
}

func includes(stack []Place, device uint64) bool {
	return slices.ContainsFunc(stack, func(p Place) bool { return p.number() == device })
}

// claimants returns the kernel's names of the device's holders and partitions.
func (p Place) claimants() (names []string) {
	dir := fmt.Sprintf("/sys/dev/block/%d:%d", p.Major, p.Minor)
	for _, path := range glob(dir + "/holders/*") {
		names = append(names, filepath.Base(path))
	}
	for _, path := range glob(dir + "/*/partition") {
		names = append(names, filepath.Base(filepath.Dir(path)))
	}
	return names
}

// loops returns the names of the loop devices on the device. The kernel does not list them as holders.
func (p Place) loops() (names []string) {
	for _, path := range glob(sysBlock + "/loop*/loop/backing_file") {
		if p.namedIn(path) {
			names = append(names, filepath.Base(filepath.Dir(filepath.Dir(path))))
		}
	}
	return names
}

// namedIn reports whether a word in a file is a path of the device. It looks up only paths in /dev, which cannot hang.
func (p Place) namedIn(file string) bool {
	text, _ := os.ReadFile(file) // the kernel may have removed it
	return slices.ContainsFunc(strings.Fields(string(text)), func(path string) bool {
		var st unix.Stat_t
		exists := strings.HasPrefix(path, "/dev/") && unix.Stat(path, &st) == nil
		return exists && st.Mode&unix.S_IFMT == unix.S_IFBLK && st.Rdev == p.number()
	})
}

func glob(pattern string) []string {
	paths, _ := filepath.Glob(pattern) // the patterns are valid
	return paths
}

// KernelWriters describes the users of the device, or of one above it, that SilenceWriters cannot stop.
func (p Place) KernelWriters() (found []string) {
	return search(outside.Read, "find kernel writers", p, p.kernelWriters)
}

func (p Place) kernelWriters() (found []string) {
	for _, device := range p.stack() {
		if target := device.exportedBy(); target != "" {
			found = append(found, "the kernel target "+target)
		} else if device.hasUnknownClaim() {
			found = append(found, "a file system or driver that has claimed "+device.Device)
		}
	}
	return found
}

func (p Place) exportedBy() string {
	for _, pattern := range targetSettings {
		for _, file := range glob(pattern) {
			if p.namedIn(file) {
				return filepath.Dir(file)
			}
		}
	}
	return ""
}

// hasUnknownClaim reports an exclusive use by anything but another block device, ext4, XFS or a process.
func (p Place) hasUnknownClaim() bool {
	explained := p.Path != "" || p.Lingers() || len(p.claimants()) > 0
	if explained {
		return false
	}
	fd, err := unix.Open(p.Device, unix.O_RDONLY|unix.O_EXCL|unix.O_CLOEXEC, 0)
	if err == nil {
		_ = unix.Close(fd)
	}
	if !errors.Is(err, unix.EBUSY) {
		return false
	}
	return !slices.ContainsFunc(processes(), func(pid int) bool {
		return slices.ContainsFunc(writableFiles(pid, []Place{p}), writableFile.isDevice)
	})
}
