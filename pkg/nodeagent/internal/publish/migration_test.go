package publish

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/runstate"
)

func TestMigrationStatus(t *testing.T) {
	for phase, want := range map[monitor.MigrationPhase]v1alpha1.MigrationPhase{
		monitor.MigrationSending: v1alpha1.MigrationCopying, monitor.MigrationSent: v1alpha1.MigrationSwitching,
		monitor.MigrationAborted: v1alpha1.MigrationFailed, monitor.MigrationReleased: "",
	} {
		report := monitor.GroupReport{Migration: monitor.Migration{
			Image: runstate.ImageID{Resource: "guest", Target: "node-b"}, Phase: phase,
			Failure: "why", Total: 9, Remaining: 4,
		}}
		report.Running = 1
		if migrationStatus(&report, "disk", time.Time{}) != nil {
			t.Errorf("%s: another resource shows the migration", phase)
		}
		got := migrationStatus(&report, "guest", time.Time{})
		if got == nil {
			if want != "" {
				t.Errorf("%s: no status", phase)
			}
			continue
		}
		explains := (got.Message == "why") == (want == v1alpha1.MigrationFailed)
		if got.Phase != want || got.Target != "node-b" || got.RemainingBytes != 4 || !explains {
			t.Errorf("%s: got %+v", phase, got)
		}
	}
}
