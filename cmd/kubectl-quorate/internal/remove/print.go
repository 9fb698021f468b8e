package remove

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
)

func writePlan(out io.Writer, p *deletion.Plan) error {
	var b strings.Builder
	fmt.Fprintf(&b, "Objects to delete in namespace %s, dependents first:\n", p.Namespace)
	table := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	for _, o := range p.Objects {
		effect := cmp.Or(o.State, "-") // manifests have no state
		if len(o.Nodes) > 0 {
			effect = "stops on " + strings.Join(o.Nodes, ", ")
		}
		_, _ = fmt.Fprintf(table, "  %s\t%s\t%s\t%s\n", o.Ref, cmp.Or(o.Type, string(o.Kind)), effect, cmp.Or(o.Reason, "requested"))
	}
	_ = table.Flush() // a strings.Builder cannot fail
	if len(p.Follows) > 0 {
		b.WriteString("\nEffects on the remaining groups:\n")
	}
	for _, a := range p.Follows {
		fmt.Fprintf(&b, "  %s %s: %s\n", a.Action, a.Group, a.Message)
	}
	b.WriteString("\nThe data on disks is kept.\n")
	_, err := io.WriteString(out, b.String())
	return err
}
