package peers

import (
	"fmt"
	"time"
)

// Quorate's goals. Those that refer to a peer use the peer's figure from the same run.
const (
	goalRuns      = 50
	goalDeath     = 1150 * time.Millisecond
	goalMove      = 100 * time.Millisecond
	goalLoad      = 10 * time.Minute
	goalMegabytes = 30.0
	goalCPU       = 0.7
)

// goals compares Quorate with each goal for which the run has figures.
func (r *results) goals() string {
	var rows [][]string
	add := func(work, goal, measured string, met, enough bool) {
		verdict := "met"
		if !met {
			verdict = "**missed**"
		} else if !enough {
			verdict = "run too short"
		}
		rows = append(rows, []string{work, goal, measured, verdict})
	}
	if times := r.times[series{quorateDefault, hostDeath, fullStack}]; len(times) > 0 {
		add("host death, defaults; "+string(fullStack), fmt.Sprintf("p95 of %d at most %s", goalRuns, milliseconds(goalDeath)),
			fmt.Sprintf("%s in %d runs", milliseconds(p95(times)), len(times)), p95(times) <= goalDeath, len(times) >= goalRuns)
	}
	for _, e := range []event{hostDeath, plannedMove} {
		for _, peer := range []string{keepalivedFast, keepalivedTuned} {
			ours, theirs := r.times[series{quorateTuned, e, addressOnly}], r.times[series{peer, e, addressOnly}]
			if len(ours) > 0 && len(theirs) > 0 {
				add(fmt.Sprintf("%s, tuned; %s", e, addressOnly), fmt.Sprintf("median below %s (%s)", peer, milliseconds(median(theirs))),
					fmt.Sprintf("%s, %.2f times", milliseconds(median(ours)), float64(median(ours))/float64(median(theirs))),
					median(ours) < median(theirs), true)
			}
		}
	}
	if report := r.loaded[quorateTuned]; report != nil {
		add("full CPU load, tuned", fmt.Sprintf("no false failover in %s", goalLoad),
			fmt.Sprintf("%d in %s", len(report.Handovers), r.load), len(report.Handovers) == 0, r.load >= goalLoad)
	}
	if times := r.times[series{quorateDefault, plannedMove, fullStack}]; len(times) > 0 {
		add("planned move, defaults; "+string(fullStack), "median at most "+milliseconds(goalMove), milliseconds(median(times)),
			median(times) <= goalMove, true)
	}
	if idle := r.idle[quorateDefault]; idle != nil && len(idle.agents) > 0 {
		_, most := summarize(idle.agents)
		add("idle agent, defaults; worst host", fmt.Sprintf("%.0f MB", goalMegabytes), fmt.Sprintf("%.1f MB", most.megabytes),
			most.megabytes <= goalMegabytes, true)
		add("the same", fmt.Sprintf("%.1f%% of a core", goalCPU), fmt.Sprintf("%.2f%%", most.cpu), most.cpu <= goalCPU, true)
	}
	return table([]string{"Work", "Quorate's goal", "Measured", "Result"}, rows)
}
