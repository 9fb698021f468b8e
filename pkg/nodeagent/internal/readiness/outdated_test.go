package readiness

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

type noAPI struct{}

func (noAPI) Reader() *apicache.Reader { return nil }
func (noAPI) Reachable() bool          { return false }

// roundWithoutReports returns a round of the host a, which has no current report of b, the owner of a web server.
func roundWithoutReports() *round {
	members := &state.Snapshot{}
	objects := &snapshot.Objects{
		Nodes: []*v1alpha1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "a"}}, {ObjectMeta: metav1.ObjectMeta{Name: "b"}}},
		Groups: []*v1alpha1.ResourceGroup{{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"},
			Status:     v1alpha1.ResourceGroupStatus{Owner: "b"},
		}},
		Resources: []*v1alpha1.Resource{{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "server"},
			Spec:       v1alpha1.ResourceSpec{GroupName: "web", Type: v1alpha1.TypeGenericService},
		}},
	}
	objects.Resources[0].Spec.GenericService = &v1alpha1.GenericService{Unit: "web.service"}

	store := clusterstate.New(clusterstate.Config{
		Now:      func() time.Duration { return 0 },
		Snapshot: func() *state.Snapshot { return members },
		API:      noAPI{},
	})
	return &round{Objects: objects, self: objects.Nodes[0], members: members, store: store, byGroup: objects.ResourcesByGroup()}
}

func TestTakenPortStaysReportedWithoutTheOwnersReport(t *testing.T) {
	r := roundWithoutReports()
	var checks takenPorts
	if got := checks.check(r); len(got) > 0 {
		t.Errorf("problems without any evidence: %v", got)
	}

	taken := v1alpha1.AgentProblem{Reason: problem.PortUnreachable, Cause: problem.PortTaken}
	checks.found = suspicions{typespec.ProblemObject(r.Resources[0]): {taken, confirmUnreachable}}
	if got := checks.check(r); !slices.Equal(got, []v1alpha1.AgentProblem{taken}) {
		t.Errorf("got %v, want the last result", got)
	}
}

func TestLostPacketsStayReportedWithoutTheStandbysReport(t *testing.T) {
	r := roundWithoutReports()
	group := ownGroup{networks: []string{"clients"}}
	lost := v1alpha1.AgentProblem{Reason: problem.PortUnreachable}
	probe := servedPort{object: "network clients to b", owner: "b"}
	checks := portChecks{failures: suspicions{probe.key(): {lost, confirmUnreachable}}}

	if got := checks.check(t.Context(), group.sizeProbes(r, r.Node("b"))); !slices.Equal(got, []v1alpha1.AgentProblem{lost}) {
		t.Errorf("got %v, want the last result", got)
	}
}
