package peers

import (
	"fmt"
	"strings"
	"time"
)

// Sizes in the chart, in pixels.
const (
	panelWidth  = 440
	panelHeight = 200
	labelWidth  = 140
	longestBar  = 220
	rowHeight   = 22
)

// chart draws the medians as SVG, with one panel for each event and workload.
func (r *results) chart() string {
	events := []event{hostDeath, plannedMove}
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="13">
<title>Median outage of each product</title>
<rect width="100%%" height="100%%" fill="white"/>
`, len(workloads)*panelWidth, len(events)*panelHeight)
	for row, e := range events {
		for column, w := range workloads {
			fmt.Fprintf(&svg, "<g transform=\"translate(%d %d)\">\n%s</g>\n", column*panelWidth, row*panelHeight, r.panel(e, w))
		}
	}
	return svg.String() + "</svg>\n"
}

// panel draws one bar for each product. Its scale is linear and starts at zero.
func (r *results) panel(e event, w workload) string {
	medians := map[string]time.Duration{}
	slowest := time.Millisecond
	for _, config := range r.configs {
		if times := r.times[series{config.name, e, w}]; len(times) > 0 {
			medians[config.name] = median(times)
			slowest = max(slowest, medians[config.name])
		}
	}
	var svg strings.Builder
	y := rowHeight
	fmt.Fprintf(&svg, `<text x="10" y="%d" font-weight="bold">%s; %s</text>`+"\n", y, e, w)
	for _, config := range r.configs {
		took, measured := medians[config.name]
		if !measured {
			continue
		}
		colour := "#9aa3ad"
		if config.name == config.baseline {
			colour = "#1f6feb"
		}
		y += rowHeight
		length := int(longestBar * took / slowest)
		fmt.Fprintf(&svg, `<text x="10" y="%d">%s</text>`, y, config.name)
		fmt.Fprintf(&svg, `<rect x="%d" y="%d" width="%d" height="14" fill="%s"/>`, labelWidth, y-12, length, colour)
		fmt.Fprintf(&svg, `<text x="%d" y="%d">%s</text>`+"\n", labelWidth+length+6, y, milliseconds(took))
	}
	return svg.String()
}
