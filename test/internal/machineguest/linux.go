package machineguest

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
)

// ShutdownMark is what the Linux guest writes to the start of its disk when it shuts down in order.
const ShutdownMark = "shut down by ACPI"

//go:embed linux-init
var linuxInit []byte

// initrdScript takes busybox and a few modules from the root disk in the directory $1.
const initrdScript = `vm=$1
modules=lib/modules/$(sed -n 's/^kernel //p' "$vm/manifest")
extract() {
	mkdir -p "${1%/*}"
	/usr/sbin/debugfs -R "dump -p /usr/$1 $1" "$vm/root.img" 2>/dev/null
	test -s "$1"
}
extract bin/busybox
extract "$modules/modules.dep"
echo virtio_pci virtio_net virtio_blk efivarfs button evdev >modules
for module in $(cat modules); do
	files=$(grep "^[^:]*/$module\.ko" "$modules/modules.dep") || { echo "$vm lacks the module $module" >&2; exit 1; }
	for file in $files; do extract "$modules/${file%:}"; done
done
find . | cpio --quiet -o -H newc -R 0:0`

// Linux returns the kernel and the initial RAM disk of the Linux guest. It takes their parts from the directory that
// make vm builds, bin/vm.
func Linux(vmDir string) (kernel, initrd []byte, err error) {
	if kernel, err = os.ReadFile(filepath.Join(vmDir, "vmlinuz")); err != nil {
		return nil, nil, err
	}
	dir, err := os.MkdirTemp("", "initrd")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, "init"), linuxInit, 0o755); err != nil {
		return nil, nil, err
	}
	if initrd, err = runIn(dir, initrdScript, vmDir); err != nil {
		return nil, nil, fmt.Errorf("build the Linux guest from %s: %w", vmDir, err)
	}
	return kernel, initrd, nil
}
