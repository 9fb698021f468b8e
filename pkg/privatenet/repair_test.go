package privatenet

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/internal/netrepair/repairtest"
)

func TestRepair(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	for name, p := range plans {
		t.Run(name, func(t *testing.T) {
			repairtest.BothWays(t, func(t *testing.T, pin bool) { testRepair(t, newWorld(t, p), pin) })
		})
	}
}

func testRepair(t *testing.T, w *world, pin bool) {
	t.Helper()
	tables, err := netrepair.Open(pin)
	must(t, err)
	defer func() { must(t, tables.Close()) }()
	repair := func(want bool) {
		t.Helper()
		if missing, err := RepairRules(t.Context(), w.runDir, tables); err != nil || missing != want {
			t.Fatalf("RepairRules() = %v, %v, want %v", missing, err, want)
		}
	}
	repair(false)
	must(t, repairtest.Shell(repairtest.ReloadSaved))
	must(t, repairtest.Shell("nft flush ruleset"))
	if pin {
		w.first.reaches(t, "before the repair", w.client.address.Addr(), w.toClient)
		w.client.misses(t, "before the repair", w.first.address.Addr())
	}
	repair(true)
	must(t, repairtest.Shell("ip address del "+w.gateway.String()+" dev "+BridgeName(w.gateway)))
	if repaired, err := RepairGateway(t.Context(), w.runDir, w.gateway); err != nil || !repaired {
		t.Fatalf("RepairGateway() = %v, %v", repaired, err)
	}
	traffic(t, w)
}
