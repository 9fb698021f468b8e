package overview

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/problem"
)

// RenameAnnotation is on a group or resource until `rename` has finished.
const RenameAnnotation = "quorate.io/rename"

// renameFindings reports an unfinished rename, whose workload would otherwise seem to be offline on purpose.
func renameFindings(s subject, g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) []Finding {
	text := g.Annotations[RenameAnnotation]
	for _, r := range resources {
		text = cmp.Or(text, r.Annotations[RenameAnnotation])
	}
	if text == "" {
		return nil
	}
	message := "a rename is unfinished"
	var record struct{ Kind, From, To string }
	if json.Unmarshal([]byte(text), &record) == nil {
		kind := "rg"
		if record.Kind == "Resource" {
			kind = "res"
		}
		message = printable.Line(fmt.Sprintf("`rename %s/%s %s` is unfinished", kind, record.From, record.To))
	}
	return []Finding{s.has(problem.Group.Find("RenameUnfinished"), message)}
}
