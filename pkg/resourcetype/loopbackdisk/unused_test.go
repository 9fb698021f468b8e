package loopbackdisk

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

func TestDamagedFileIsNeverFormatted(t *testing.T) {
	for name, tc := range map[string]struct {
		damage      func(t *testing.T, file string)
		provisioned bool
		want        string
	}{
		"zeroed superblock": {func(t *testing.T, file string) { write(t, file, 0, string(make([]byte, 4096))) }, false, "superblock"},
		"zeroed start":      {func(t *testing.T, file string) { write(t, file, 0, string(make([]byte, 2<<20))) }, false, "behind a blank start"},
		"wiped":             {func(t *testing.T, file string) { write(t, file, 0, string(make([]byte, 12<<20))) }, true, "is now blank"},
		"missing":           {func(t *testing.T, file string) { must(t, os.Remove(file)) }, true, "is now missing"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t)
			must(t, os.Truncate(d.file, 12<<20))
			mkfs(t, "mkfs.ext4", "-q", d.file)
			tc.damage(t, d.file)
			before, _ := os.ReadFile(d.file)
			host, inst := d.host(), d.instance(1, 1, sized)
			inst.Provisioned = tc.provisioned
			_, err := host.Reserve(t.Context(), inst)
			if err == nil {
				err = host.Online(t.Context(), inst)
			}
			if err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %q in it", err, tc.want)
			}
			if after, _ := os.ReadFile(d.file); !bytes.Equal(before, after) {
				t.Error("the file was changed")
			}
		})
	}
}

func TestRestoredDiskIsNotCreatedAgain(t *testing.T) {
	for _, state := range []string{"blank", "missing"} {
		d := newDisk(t)
		must(t, os.Truncate(d.file, 0))
		must(t, os.Truncate(d.file, 12<<20))
		if state == "missing" {
			must(t, os.Remove(d.file))
		}
		host, inst := d.host(), d.instance(1, 1, sized)
		inst.HeldData = true

		_, err := host.Reserve(t.Context(), inst)
		if err == nil {
			err = host.Online(t.Context(), inst)
		}
		if err == nil || !strings.Contains(err.Error(), "is now "+state) {
			t.Errorf("%s: got %v", state, err)
		}
	}
}
