package loopbackdisk

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

func (d *disk) rawInstance(node model.NodeID, epoch model.Epoch, size string) *resourcetype.Instance {
	inst := d.instance(node, epoch)
	inst.Spec = fmt.Appendf(nil, `{"loopbackDisk":{"file":%q,"fsType":"ext4","size":%q}}`, d.file, size)
	return inst
}

func TestRawDiskIsOnlyReserved(t *testing.T) {
	d := newDisk(t)
	must(t, os.Remove(d.file))
	t.Setenv("PATH", t.TempDir())
	a, onA := d.host(), d.rawInstance(1, 1, "1Mi")
	if problems := a.Check(t.Context(), onA.Spec); len(problems) > 0 {
		t.Errorf("Check() = %v", problems)
	}
	online(t, a, onA)
	must(t, a.IsAlive(t.Context(), onA))
	must(t, d.host().Adopt(t.Context(), onA))
	onA.Spec = d.rawInstance(1, 1, "2Mi").Spec
	must(t, a.Maintain(t.Context(), onA))
	if content, err := os.ReadFile(d.file); err != nil || string(content) != string(make([]byte, 2<<20)) {
		t.Errorf("the file has %d bytes (%v), want 2 MiB of zeros", len(content), err)
	}

	// The target of a migration has the file open before it owns the disk.
	receiver, err := os.OpenFile(d.file, os.O_RDWR, 0)
	must(t, err)
	defer receiver.Close()
	b, onB := d.host(), d.rawInstance(2, 2, "2Mi")
	online(t, b, onB)
	if err := a.LooksAlive(t.Context(), onA); !errors.Is(err, resourcetype.ErrReservationLost) {
		t.Errorf("LooksAlive() of the former owner = %v", err)
	}
	must(t, a.Terminate(t.Context(), onA))
	must(t, b.Offline(t.Context(), onB))
	for _, inst := range []*resourcetype.Instance{onA, onB} {
		if r, err := load(inst); err != nil || r.Online {
			t.Errorf("node %d has the record %+v, %v after its stop", inst.Node, r, err)
		}
	}
}
