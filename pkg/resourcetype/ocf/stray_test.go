package ocf

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
)

func TestStrayCopyIsStopped(t *testing.T) {
	t.Parallel()
	need.Test(t, need.Namespaces)
	state := filepath.Join(t.TempDir(), "state")
	typ, inst := ours(t, map[string]string{"daemon": daemon}), instance(t, "test", "daemon", "state="+state)
	restarttest.WantStray(t, typ, inst, "")
	byHand := ocf.Call{Agent: ocf.Agent{Root: typ.root, Provider: "test", Name: "daemon"}, Action: "start", Parameters: map[string]string{"state": state}}
	must(t, byHand.Run(t.Context()))
	defer typ.StopStray(t.Context(), inst)
	restarttest.WantStray(t, typ, inst, "test/daemon reports that the resource is running")
	restarttest.WantStray(t, typ, promotableInstance(t, "test", "daemon", "state="+state), "")

	restarttest.RecordNeighbour(t, inst, string(instance(t, "test", "daemon", "state="+state, "verbose=1").Spec))
	restarttest.WantStray(t, typ, inst, "")
	restarttest.RecordNeighbour(t, inst, string(instance(t, "test", "daemon", "state=/other").Spec))
	restarttest.WantStray(t, typ, inst, "is running")

	must(t, typ.StopStray(t.Context(), inst))
	restarttest.WantStray(t, typ, inst, "")
}

func TestMonitorThatAsksTheNetworkFindsNoStray(t *testing.T) {
	t.Parallel()
	need.Test(t, need.Namespaces)
	typ := ours(t, map[string]string{"remote": fmt.Sprintf(`[ "$(readlink /proc/$$/ns/net)" = "$(readlink /proc/%d/ns/net)" ] || exit 7`, os.Getpid())})
	restarttest.WantStray(t, typ, instance(t, "test", "remote", "state=none"), "")
}
