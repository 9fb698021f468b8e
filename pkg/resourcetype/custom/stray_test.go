package custom

import (
	"fmt"
	"os"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
)

func TestStrayCopy(t *testing.T) {
	need.Test(t, need.Namespaces)
	b := newBed(t, "no")
	b.inst.Variables = nil
	restarttest.WantStray(t, b, b.inst, "")
	must(t, os.WriteFile(b.dir+"/up", nil, 0o600))
	restarttest.WantStray(t, b, b.inst, "driver d reports that the resource is running")
	must(t, b.StopStray(t.Context(), b.inst))
	restarttest.WantStray(t, b, b.inst, "")
	b.wantNothingLeft()

	b.fault(fmt.Sprintf(`isAlive) if [ "$(readlink /proc/$$/ns/net)" = "$(readlink /proc/%d/ns/net)" ]; then echo ok; else echo failed no route; fi >&3;;`, os.Getpid()))
	restarttest.WantStray(t, b, b.inst, "")

	b.fault(`isAlive) echo ok >&3;;`)
	restarttest.RecordNeighbour(t, b.inst, string(specWith("size", "other")))
	restarttest.WantStray(t, b, b.inst, "")
}
