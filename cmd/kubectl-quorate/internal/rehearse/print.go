package rehearse

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/drill"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/overview"
)

func writePlan(out io.Writer, p *drill.Plan, now time.Time) error {
	var b strings.Builder
	nodes := []string{p.Home}
	for _, s := range p.Route {
		nodes = append(nodes, s.Node)
	}
	fmt.Fprintf(&b, "Drill of %s: %s -> %s (%d outages)\n", p.Group, strings.Join(nodes, " -> "), p.Home, len(nodes))
	for i := range p.Route {
		fmt.Fprintf(&b, "  Standby  %s: %s\n", p.Route[i].Node, describe(&p.Route[i], now))
	}
	for _, s := range p.Skipped {
		fmt.Fprintf(&b, "  Skipped  %s: %s\n", s.Node, s.Reason)
	}
	if len(p.Dependents) > 0 {
		fmt.Fprintf(&b, "  Affected %s: dependent groups keep running, and notice each outage\n", strings.Join(p.Dependents, ", "))
	}
	for _, w := range p.Warnings {
		fmt.Fprintf(&b, "  Warning: %s\n", w)
	}
	_, err := io.WriteString(out, b.String()+"\n")
	return err
}

func describe(s *history.Standby, now time.Time) string {
	ago := func(t time.Time) string { return overview.Age(now, &metav1.Time{Time: t}) + " ago" }
	switch s.Verdict {
	case history.Proven:
		return "last ran the group " + ago(s.LastOnline)
	case history.Outdated:
		return "last ran the group " + ago(s.LastOnline) + ", before its resources were changed"
	case history.Failed:
		return "failed " + ago(s.FailedAt) + ": " + s.Message
	case history.Never:
	}
	return "no record of running the group"
}

// writeResult writes the result of a drill; r is nil after a dry run.
func writeResult(out io.Writer, r *drill.Result) error {
	if r == nil {
		_, err := io.WriteString(out, "Nothing was changed.\n")
		return err
	}
	var b strings.Builder
	rows := "\nFROM\tTO\tOUTAGE\tRESULT\n"
	for i := range r.Hops {
		h := &r.Hops[i]
		rows += strings.Join([]string{h.From, h.To, h.Outage(), cmp.Or(strings.Join(strings.Fields(h.Message), " "), "passed")}, "\t") + "\n"
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if _, err := io.WriteString(table, rows); err != nil {
		return err
	}
	if err := table.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(&b, "\n%s: %s\n", r.Outcome, r.Message)
	if r.Outcome == drill.Abandoned || r.Outcome == drill.Stranded {
		fmt.Fprintf(&b, manual.Commands("The group was last seen %s on %s. Check it with: kubectl quorate status\n"), cmp.Or(string(r.State), "missing"), cmp.Or(r.Owner, "no node"))
	}
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "Note: %s\n", note)
	}
	_, err := io.WriteString(out, b.String())
	return err
}
