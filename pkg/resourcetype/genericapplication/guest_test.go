package genericapplication

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/test/vm/guest"
)

// TestGuestLimits: on a host with control groups of version 2 alone, and then with version 1 alone.
func TestGuestLimits(t *testing.T) {
	guest.Require(t)
	if !cgroup.Unified() {
		t.Fatal("the guest does not begin with version 2 alone")
	}
	t.Run("version 2", keepsLimits)

	guest.Run(t, "sh", "-ec", `echo -cpu -memory -pids > $0/cgroup.subtree_control; umount $0; mount -t tmpfs cgroups $0`, cgroup.Hierarchies)
	for range 2 {
		must(t, cgroup.Provide(cgroup.Top()+"/quorate"))
	}
	if mounts := guest.Run(t, "grep", " cgroup2 ", "/proc/self/mounts"); strings.Count(mounts, cgroup.Top()) != 1 {
		t.Fatalf("version 2 is to be mounted once, on %s: %s", cgroup.Top(), mounts)
	}
	t.Run("no controller", func(t *testing.T) {
		inst := limited(t, shell("sleep 1000", `"limits":{"memory":"16Mi"}`))
		if err := New().Online(t.Context(), inst); err == nil || !strings.Contains(err.Error(), "has no memory controller") {
			t.Errorf("Online() = %v", err)
		}
		if found := New().Check(t.Context(), inst.Spec); len(found) != 1 {
			t.Errorf("Check() = %+v", found)
		}
	})
	for _, controller := range []string{"cpu", "memory", "pids"} {
		guest.Eventually(t, "version 2 to let go of "+controller, func() bool {
			guest.Run(t, "sysctl", "vm.drop_caches=3") // a control group that was removed lives on in the pages that it has read
			_, err := guest.Try(t, "mount", "--mkdir", "-t", "cgroup", "-o", controller, "cgroup", cgroup.Hierarchies+"/"+controller)
			return err == nil
		})
	}
	t.Run("version 1", keepsLimits)
}
