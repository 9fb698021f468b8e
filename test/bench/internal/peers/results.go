package peers

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/test/lab"
)

// event is what happens to the workload's owner.
type event string

const (
	hostDeath   event = "host death"
	plannedMove event = "planned move"

	managerDeath event = "death of the manager's host"
	frozenMove   event = "move with a frozen API server"
	returnMove   event = "move straight back"
)

// series identifies one row of times.
type series struct {
	product  string
	event    event
	workload workload
}

// results are all figures of a run. The keys of idle and loaded are names of configurations.
type results struct {
	configs []configuration
	times   map[series][]time.Duration
	idle    map[string]*idleCosts
	loaded  map[string]*lab.ProbeReport
	// load is the length of the test under load, and busy is the machine's CPU use during it, in percent.
	load     time.Duration
	busy     float64
	failures []error
}

func newResults(configs []configuration, load time.Duration) *results {
	return &results{
		configs: configs, load: load,
		times: map[series][]time.Duration{}, idle: map[string]*idleCosts{}, loaded: map[string]*lab.ProbeReport{},
	}
}

// fail records err, unless it is nil.
func (r *results) fail(what string, err error) {
	if err != nil {
		r.failures = append(r.failures, fmt.Errorf("%s: %w", what, err))
	}
}

// median of an even number of values is the mean of the middle two.
func median[T time.Duration | float64](values []T) T {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// p95 uses the nearest rank, so it is the maximum of fewer than 20 values.
func p95(values []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(values))[(95*len(values)+99)/100-1]
}

func milliseconds(d time.Duration) string {
	ms := d.Round(time.Millisecond).Milliseconds()
	if ms >= 1000 {
		return fmt.Sprintf("%d,%03d ms", ms/1000, ms%1000)
	}
	return fmt.Sprintf("%d ms", ms)
}

// table formats rows as Markdown. A table without rows is empty.
func table(header []string, rows [][]string) string {
	if len(rows) == 0 {
		return ""
	}
	var text strings.Builder
	for _, row := range append([][]string{header, slices.Repeat([]string{"---"}, len(header))}, rows...) {
		fmt.Fprintf(&text, "| %s |\n", strings.Join(row, " | "))
	}
	return text.String()
}

// String formats all results as Markdown.
func (r *results) String() string {
	var settings [][]string
	for _, config := range r.configs {
		settings = append(settings, []string{config.name, config.settings})
	}
	parts := []string{table([]string{"Product", "Settings"}, settings), r.timings(), r.idleCosts(), r.falseFailovers()}
	for _, err := range r.failures {
		reason, _, _ := strings.Cut(err.Error(), "\n")
		parts = append(parts, "Incomplete: "+reason+"\n")
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "\n")
}

func (r *results) timings() string {
	var rows [][]string
	for _, e := range []event{hostDeath, managerDeath, plannedMove, frozenMove, returnMove} {
		for _, w := range workloads {
			title := fmt.Sprintf("%s; %s", e, w)
			for _, config := range r.configs {
				times := r.times[series{config.name, e, w}]
				if len(times) == 0 {
					continue
				}
				ratio := ""
				if base := r.times[series{config.baseline, e, w}]; len(base) > 0 && config.baseline != config.name {
					ratio = fmt.Sprintf("%.2f × %s", float64(median(times))/float64(median(base)), config.baseline)
				}
				rows = append(rows, []string{
					title, config.name, strconv.Itoa(len(times)),
					milliseconds(median(times)), milliseconds(p95(times)), milliseconds(slices.Max(times)), ratio,
				})
				title = ""
			}
		}
	}
	return table([]string{"Event", "Product", "Runs", "Median", "p95", "Maximum", "Ratio of medians"}, rows)
}

// summarize returns the median and the maximum over the hosts.
func summarize(costs []cost) (middle, most cost) {
	var megabytes, cpu []float64
	for _, c := range costs {
		megabytes, cpu = append(megabytes, c.megabytes), append(cpu, c.cpu)
	}
	return cost{median(megabytes), median(cpu)}, cost{slices.Max(megabytes), slices.Max(cpu)}
}

func (r *results) idleCosts() string {
	var rows [][]string
	perHost := func(title string, costs []cost, ratio string) {
		middle, most := summarize(costs)
		rows = append(rows, []string{
			title, fmt.Sprintf("%.1f MB (%.1f)", middle.megabytes, most.megabytes), fmt.Sprintf("%.2f%% (%.2f)", middle.cpu, most.cpu), ratio,
		})
	}
	for _, config := range r.configs {
		idle, ratio := r.idle[config.name], ""
		if idle == nil {
			continue
		}
		if base := r.idle[config.baseline]; base != nil && base != idle {
			own, _ := summarize(idle.daemons)
			ours, _ := summarize(base.daemons)
			ratio = fmt.Sprintf("%.2f and %.2f × %s", own.megabytes/ours.megabytes, own.cpu/ours.cpu, config.baseline)
		}
		perHost(config.name, idle.daemons, ratio)
		if len(idle.agents) > 0 {
			perHost(config.name+": the agent alone", idle.agents, "")
			rows = append(rows, []string{config.name + ": the agent's anonymous memory, worst host", fmt.Sprintf("%.1f MB", idle.anonymous), "", ""})
			rows = append(rows, []string{
				config.name + ": the control plane, once per cluster",
				fmt.Sprintf("%.0f MB", idle.controlPlane.megabytes), fmt.Sprintf("%.2f%%", idle.controlPlane.cpu), "",
			})
		}
	}
	return table([]string{"Idle, per host: median (maximum)", "Memory", "CPU, of one core", "Ratios of memory and CPU"}, rows)
}

func (r *results) falseFailovers() string {
	var rows [][]string
	for _, config := range r.configs {
		report := r.loaded[config.name]
		if report == nil {
			continue
		}
		longest := "none"
		if len(report.Outages) > 0 {
			longest = milliseconds(slices.MaxFunc(report.Outages, func(a, b lab.Outage) int { return cmp.Compare(a.Length, b.Length) }).Length)
		}
		rows = append(rows, []string{config.name, strconv.Itoa(len(report.Handovers)), fmt.Sprintf("%d of %d", report.Failed, report.Sent), longest})
	}
	return table([]string{fmt.Sprintf("%s at %.0f%% CPU use", r.load, r.busy), "False failovers", "Failed requests", "Longest outage"}, rows)
}
