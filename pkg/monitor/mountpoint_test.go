package monitor

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// strayServer always has a stray copy. A strayUnit's start would restart that copy.
type (
	strayServer struct{ fakeType }
	strayUnit   struct{ strayServer }
)

func (strayServer) FindStray(context.Context, *resourcetype.Instance) (string, error) {
	return "it was started", nil
}

func (s strayServer) StopStray(_ context.Context, inst *resourcetype.Instance) error {
	return s.host.call("StopStray", inst)
}

func (strayUnit) Restarting(context.Context, *resourcetype.Instance, time.Time) bool { return false }

func TestDiskIsNotMountedOverTheFilesOfARunningCopy(t *testing.T) {
	for kind, want := range map[string][]string{"GenericService": {"StopStray app", "Online disk"}, "OCF": nil} {
		inFakeTime(t, func(t *testing.T, b *bed) {
			mount := t.TempDir()
			if err := os.WriteFile(filepath.Join(mount, "blank.db"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			server := strayServer{fakeType{b.host}}
			b.types.Register("LoopbackDisk", fakeDisk{fakeType{b.host}})
			b.types.Register("GenericService", strayUnit{server})
			b.types.Register("OCF", server)
			d := desired(1, true)
			disk := &d.Resources[0]
			disk.Type, disk.Provisioned = "LoopbackDisk", true
			disk.Spec = []byte(`{"loopbackDisk":{"mountPath":"` + mount + `"}}`)
			d.Resources[2].Type = kind
			b.apply(d)
			synctest.Wait()
			got := slices.DeleteFunc(b.host.log(), func(call string) bool { return call != "StopStray app" && call != "Online disk" })
			if !slices.Equal(got, want) {
				t.Errorf("%s: the calls are %q, want %q", kind, got, want)
			}
		})
	}
}
