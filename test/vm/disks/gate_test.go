package disks

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/test/vm/guest"
)

// A crash has left the gate of a virtual machine open on a raw disk.
func TestGuestLeftoverGate(t *testing.T) {
	guest.Require(t)
	guest.Modprobe(t, "dm-mod")
	t.Setenv("DM_DISABLE_UDEV", "1")
	device := guest.NewLUN(t, 16).Paths(t, 1)[0]
	h := newHost(t, 1, device, "")
	inst := h.instance(1)
	inst.Spec = fmt.Appendf(nil, `{"physicalDisk":{"device":%q}}`, device)
	for _, stop := range []func(context.Context, *resourcetype.Instance) error{h.Terminate, h.Offline} {
		inst.Epoch++
		h.online(t, inst)
		guest.Run(t, "dmsetup", "create", "quorate-gate-left", "--table", "0 2048 linear "+device+" 0")
		must(t, h.IsAlive(t.Context(), inst))
		must(t, stop(t.Context(), inst))
		if table := guest.Run(t, "dmsetup", "table", "quorate-gate-left"); !strings.Contains(table, "error") {
			t.Errorf("the gate has the table %q after the stop", table)
		}
		guest.Run(t, "dmsetup", "remove", "quorate-gate-left")
	}
}
