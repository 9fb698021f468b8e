package physicaldisk

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
)

func TestStrayMount(t *testing.T) {
	d := newDisk(t, "ext4")
	host, inst := d.host(), d.instance(1, 1, d.mounted("ext4"))
	inst.RunDir = t.TempDir()
	restarttest.WantStray(t, host, inst, "")
	elsewhere := t.TempDir()
	must(t, unix.Mount(d.dev, elsewhere, "ext4", 0, ""))
	defer unix.Unmount(elsewhere, unix.MNT_DETACH)
	restarttest.WantStray(t, host, inst, "is mounted on "+elsewhere)
	if err := host.StopStray(t.Context(), inst); !strings.Contains(fmt.Sprint(err), "may be another disk") {
		t.Errorf("StopStray() = %v for a device whose name differs between hosts", err)
	}
	must(t, errors.Join(os.Mkdir(d.mount, 0o700), unix.Mount(d.dev, d.mount, "ext4", 0, "")))
	must(t, host.StopStray(t.Context(), inst))
	restarttest.WantStray(t, host, inst, "")
	must(t, unix.Mount(d.dev, elsewhere, "ext4", 0, ""))
	restarttest.RecordNeighbour(t, inst, `{"ocf":{"agent":"Filesystem","parameters":[{"name":"directory","value":"`+elsewhere+`"}]}}`)
	restarttest.WantStray(t, host, inst, "")
}

func TestOnlyAReadOnlyMountIsSpared(t *testing.T) {
	d := newDisk(t, "ext4")
	inst, rescue := d.instance(1, 1, d.mounted("ext4")), t.TempDir()
	for flags, spared := range map[uintptr]bool{0: false, unix.MS_RDONLY: true} {
		must(t, unix.Mount(d.dev, rescue, "ext4", flags, ""))
		if why, err := d.host().SpareStray(t.Context(), inst); err != nil || (why != "") != spared {
			t.Errorf("flags %d: SpareStray() = %q, %v", flags, why, err)
		}
		must(t, unix.Unmount(rescue, 0))
	}
}
