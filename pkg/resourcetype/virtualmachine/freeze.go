package virtualmachine

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// domainCgroup matches, in /proc/PID/cgroup, the control group that libvirt creates for one domain, with or without
// systemd-machined. QEMU's threads are in groups below it.
var domainCgroup = regexp.MustCompile(`(?m)^0::(.*/(machine-qemu[^/\n]*\.scope|[^/\n]*\.libvirt-qemu))(/|$)`)

// Leased implements resourcetype.LeasedExposer.
func (t *Type) Leased() {}

// FreezerPath implements resourcetype.Freezable.
func (t *Type) FreezerPath(inst *resourcetype.Instance) (string, bool) {
	r, err := recordOf(inst)
	if err != nil || r.PID == 0 || t.checkQEMU(r) != nil {
		return "", false
	}
	memberships, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", r.PID)) // a process that has exited matches nothing
	found := domainCgroup.FindSubmatch(memberships)
	if found == nil {
		return "", false // QEMU shares its group with other processes
	}
	path := filepath.Join("/sys/fs/cgroup", string(found[1]))
	if _, err := os.Stat(filepath.Join(path, "cgroup.freeze")); err != nil {
		return "", false
	}
	return path, true
}
