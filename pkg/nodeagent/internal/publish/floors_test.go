package publish

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
)

// The journal raises a floor between the observation and the read of the floors. The status must show that journal (J14).
func TestJournalIsReadAfterFloors(t *testing.T) {
	scheme, err := agenttest.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	o := &Observation{Snapshot: reporting(7)}
	o.Snapshot.Settings.Cluster = "demo"
	group := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "shop", UID: "g1"}}
	group.Spec.ClusterName = "demo"
	source := &fakeSource{}
	source.floor = func(string) model.Epoch {
		source.journal = &v1alpha1.AgentJournal{Pending: true, LastView: 7}
		return 517
	}
	reader := agenttest.ReaderOf(fake.NewClientBuilder().WithScheme(scheme).WithObjects(group).Build())
	status := AgentStatus(o)
	if err := New(Config{Source: source}).remember(reader, o, status); err != nil {
		t.Fatal(err)
	}
	if len(status.Groups) != 1 || status.Groups[0].Floor != 517 || status.Journal == nil || status.Journal.LastView != 7 {
		t.Errorf("groups %+v, journal %+v", status.Groups, status.Journal)
	}
}
