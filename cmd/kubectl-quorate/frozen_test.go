package main

import (
	"testing"

	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/audit"
	"github.com/quorate/quorate/pkg/explain"
	"github.com/quorate/quorate/pkg/importer/pacemaker"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/whatif"
	"github.com/quorate/quorate/pkg/whatif/show"
)

func TestFrozenOutput(t *testing.T) {
	frozen.JSON[audit.Verdict](t, "cli/audit.json")
	frozen.JSON[overview.Balancer](t, "cli/nlb.json")
	frozen.JSON[overview.Disk](t, "cli/disks.json")
	frozen.JSON[overview.Moment](t, "cli/events.json")
	frozen.JSON[explain.Explained](t, "cli/explain.json")
	frozen.JSON[show.Replay](t, "cli/explain-replay.json")
	frozen.JSON[pacemaker.Report](t, "cli/import.json")
	frozen.JSON[report.Report](t, "cli/import-keepalived.json")
	frozen.JSON[ocf.Metadata](t, "cli/ocf-describe.json")
	frozen.JSON[whatif.Result](t, "cli/simulate.json")
	frozen.JSON[overview.Overview](t, "cli/status.json")
	frozen.JSON(t, "cli/tree.json", func(g *overview.GroupTree) {
		g.Resources[0].Needs = []overview.Branch{{Name: "disk"}}
	})
	frozen.JSON[assessment.Report](t, "cli/validate.json")
}
