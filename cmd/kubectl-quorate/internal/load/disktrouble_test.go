package load

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestNamespacesWithDiskTrouble(t *testing.T) {
	o := &snapshot.Objects{}
	for _, name := range []string{"a", "b"} {
		n, g := &v1alpha1.Node{}, &v1alpha1.ResourceGroup{}
		n.Name, g.Namespace, g.Status.Owner = name, "on-"+name, name
		o.Nodes, o.Groups = append(o.Nodes, n), append(o.Groups, g)
	}
	o.Nodes[1].Status.Agent = &v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMissingDevice}}}
	if got := namespacesWithDiskTrouble(o); !slices.Equal(got, []string{"on-b"}) {
		t.Errorf("got %q", got)
	}
}
