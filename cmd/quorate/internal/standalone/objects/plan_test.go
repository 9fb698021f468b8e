package objects

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestReplicas(t *testing.T) {
	for _, c := range []struct{ pinned, current, nodes, want string }{
		{"c", "", "c", "c"},
		{"c", "", "c down", "c"},
		{"c", "", "a b c", "a c"},
		{"", "c down", "a c down", "c down"},
		{"", "c evicted", "a c", "a c"},
	} {
		var nodes []v1alpha1.Node
		for name := range strings.FieldsSeq(c.nodes) {
			n := v1alpha1.Node{}
			if n.Name = name; name != "down" {
				n.Status.State = v1alpha1.NodeUp
			}
			nodes = append(nodes, n)
		}
		if got := (Plan{Pinned: c.pinned}).replicas(strings.Fields(c.current), nodes); strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
