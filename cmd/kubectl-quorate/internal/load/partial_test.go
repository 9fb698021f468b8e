package load

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// BenchmarkStatus measures what `kubectl quorate status` computes for 64 nodes and 10,000 groups, as the API server sends them. cpu-ms/op does not
// depend on what else the machine does.
func BenchmarkStatus(b *testing.B) {
	o := decisiontest.Large(64, 10000)
	list := v1alpha1.ResourceGroupList{}
	// Two writers of 900 bytes each is what a group has that a manager looks after.
	fields := metav1.NewFieldsV1(`{"f:status":{` + strings.Repeat(`"f:conditions":{".":{}},`, 36) + `"f:state":{}}}`)
	for _, g := range o.Groups {
		written := *g
		written.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "kubectl", FieldsV1: fields}, {Manager: "quorate-manager", FieldsV1: fields}}
		list.Items = append(list.Items, written)
	}
	raw, err := json.Marshal(&list)
	if err != nil {
		b.Fatal(err)
	}
	for name, read := range map[string]func(*v1alpha1.ResourceGroupList) error{
		"whole": func(l *v1alpha1.ResourceGroupList) error { return json.Unmarshal(raw, l) },
		"lean":  func(l *v1alpha1.ResourceGroupList) error { return readPartialGroups(bytes.NewReader(raw), l) },
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(raw)))
			began := processorTime(b)
			for b.Loop() {
				var groups v1alpha1.ResourceGroupList
				if err := read(&groups); err != nil || len(groups.Items) != 10000 {
					b.Fatal(len(groups.Items), err)
				}
				objects := &snapshot.Objects{Name: "large", Cluster: o.Cluster, Nodes: o.Nodes}
				for i := range groups.Items {
					objects.Groups = append(objects.Groups, &groups.Items[i])
				}
				if err := overview.Of(objects, overview.Options{Now: decisiontest.Now}).Write(io.Discard, overview.Style{Now: decisiontest.Now}); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((processorTime(b)-began).Milliseconds())/float64(b.N), "cpu-ms/op")
		})
	}
}

func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// TestLeanNodes: whatever an overview says of nodes, it says of those that were read in part.
func TestLeanNodes(t *testing.T) {
	o := decisiontest.Large(3, 3)
	at, votes := metav1.NewTime(decisiontest.Now), int32(0)
	for i, n := range o.Nodes {
		n.Status.State, n.Status.JoinedAt = v1alpha1.NodeUp, &at
		n.Status.Agent.Version, n.Status.Agent.Problems = "v1", []v1alpha1.AgentProblem{{Reason: "DiskMissing", Object: "disk", Message: "it is not there"}}
		n.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue, Reason: v1alpha1.ReasonReady, LastTransitionTime: at}}
		for _, is := range []string{v1alpha1.NodeConditionDrained, v1alpha1.NodeConditionQuarantined, v1alpha1.NodeConditionAgentDisconnected} {
			n.Status.Conditions = append(n.Status.Conditions, metav1.Condition{Type: is, Status: metav1.ConditionTrue, Reason: "It", Message: "so it is", LastTransitionTime: at})
		}
		n.Spec.Availability, n.Spec.Maintenance, n.Spec.Votes = v1alpha1.AvailabilityDrained, i == 1, &votes
	}
	o.Nodes[2].Status.Agent, o.Nodes[2].Status.Conditions, o.Nodes[2].Status.State = nil, nil, ""
	o.Cluster.Status.Conditions = []metav1.Condition{
		{Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: v1alpha1.ClusterReasonWaitingForNodes, LastTransitionTime: at},
	}
	list := v1alpha1.NodeList{}
	for _, n := range o.Nodes {
		list.Items = append(list.Items, *n)
	}
	raw, err := json.Marshal(&list)
	if err != nil {
		t.Fatal(err)
	}
	lean := *o
	lean.Nodes = nil
	if err := readItems(bytes.NewReader(raw), &list.ListMeta, func(l *partialNode) { n := l.node(); lean.Nodes = append(lean.Nodes, &n) }); err != nil {
		t.Fatal(err)
	}
	whole, part := overview.Of(o, overview.Options{Now: decisiontest.Now}), overview.Of(&lean, overview.Options{Now: decisiontest.Now})
	if difference := cmp.Diff(whole, part); difference != "" || len(whole.Findings) < 9 {
		t.Errorf("%d findings of whole nodes (-), and of nodes in part (+):\n%s", len(whole.Findings), difference)
	}
}

// partialIsEnough: an overview is the same whether groups were read whole or not.
func partialIsEnough(t *testing.T) {
	lean, err := NewPartialReader(cli.NewEnv())
	if err != nil {
		t.Fatal(err)
	}
	looks := make([]*overview.Overview, 0, 2)
	for _, api := range []client.Reader{lean, lean.Reader} {
		clusters, err := (&Lister{API: api}).List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		looks = append(looks, Overviews(clusters, nil, nil, time.Now())...)
	}
	if difference := cmp.Diff(looks[0], looks[1]); difference != "" || len(looks[0].Groups) != 2 {
		t.Errorf("with %d groups, read in part and whole:\n%s", len(looks[0].Groups), difference)
	}
	var list v1alpha1.ResourceGroupList
	if err := readPartialGroups(strings.NewReader(`{"kind":"List","items":[{"metadata":{"name":"a"}},`), &list); err == nil {
		t.Error("an answer that was cut short counts as whole")
	}
}

// TestPartialReads compares the shortcuts of status with complete reads, on a real API server after a failover.
func TestPartialReads(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "look", "look-a", "look-b", "look-c")
	w.Group("shop", 1, "look-a")
	w.Group("news", 2, "look-b")
	w.Settle()
	w.Kill("look-b")
	w.Step(time.Minute)
	w.View("look-a", "look-c")
	w.Settle()
	t.Run("partial", partialIsEnough)
	t.Run("whole", resourcesAreListedOnce)
	t.Run("summary", func(t *testing.T) { summaryIsEnough(t, env) })
}
