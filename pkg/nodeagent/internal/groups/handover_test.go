package groups

import (
	"testing"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
)

// reportingMonitor has one report, for any name.
type reportingMonitor struct {
	Monitor
	report monitor.GroupReport
}

func (m reportingMonitor) Named(_, _ string) []monitor.GroupReport {
	return []monitor.GroupReport{m.report}
}

// O49: each of these differences alone withholds the release.
func TestReleaseNeedsTheExactWithdrawal(t *testing.T) {
	h := handOver{UID: "uid", Epoch: 5, From: model.Member{ID: 1, Generation: 2}}
	releases := func(change func(*monitor.GroupReport)) bool {
		report := monitor.GroupReport{Generation: h.From.Generation}
		report.Group.UID = h.UID
		report.Released, report.Floor = h.Epoch, h.Epoch
		change(&report)
		rec := &Reconciler{cfg: Config{Monitor: reportingMonitor{report: report}}}
		return rec.hasReleased(h)
	}
	if !releases(func(*monitor.GroupReport) {}) {
		t.Fatal("a completed withdrawal is not released")
	}
	for name, change := range map[string]func(*monitor.GroupReport){
		"a running resource":    func(r *monitor.GroupReport) { r.Running = h.Epoch - 1 },
		"an earlier withdrawal": func(r *monitor.GroupReport) { r.Released-- },
		"a higher known epoch":  func(r *monitor.GroupReport) { r.Floor++ },
		"another generation":    func(r *monitor.GroupReport) { r.Generation++ },
		"another group":         func(r *monitor.GroupReport) { r.Group.UID = "namesake" },
	} {
		if releases(change) {
			t.Errorf("released despite %s", name)
		}
	}
}
