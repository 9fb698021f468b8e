package loopbackdisk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFailoverMountsOverFilesAndKeepsThem(t *testing.T) {
	for name, below := range map[string]string{"file in the mount point": "ibdata1", "file in its place": ""} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t)
			file := filepath.Join(d.mount, below)
			must(t, os.MkdirAll(filepath.Dir(file), 0o755))
			must(t, os.WriteFile(file, []byte("local"), 0o600))
			tool(t, "mkfs.ext4", "-q", d.file)
			host, inst := d.host(), d.instance(1, 1)
			inst.Provisioned, inst.UsedDirectories = true, []string{"/before/an/edit"}
			_, err := host.Reserve(t.Context(), inst)
			must(t, err)
			if err := host.Online(t.Context(), inst); !strings.Contains(fmt.Sprint(err), "move it away") {
				t.Fatalf("on a new mountPath, Online() = %v", err)
			}

			inst.UsedDirectories = []string{d.mount}
			online(t, host, inst)
			problems := fmt.Sprint(host.Check(t.Context(), inst.Spec))
			if !strings.Contains(problems, "hides files of this host: "+filepath.Base(file)+".") {
				t.Errorf("the problems are %s", problems)
			}
			must(t, host.Offline(t.Context(), inst))
			if data, err := os.ReadFile(filepath.Join(d.mount, filepath.Base(file))); string(data) != "local" {
				t.Errorf("the host's file has %q, %v", data, err)
			}
		})
	}
}
