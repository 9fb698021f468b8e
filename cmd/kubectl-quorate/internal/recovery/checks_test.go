package recovery

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
)

func file() *backup.File {
	f := &backup.File{Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}}
	f.Cluster.Status.ClusterID = "00112233445566aa"
	f.Cluster.Spec.Heartbeat.KeySecretRef = v1alpha1.SecretReference{Namespace: "system", Name: "key"}
	for i, name := range []string{"a", "b"} {
		f.Nodes = append(f.Nodes, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: v1alpha1.NodeStatus{ID: int32(i + 1)}})
	}
	db := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "x", Name: "db"}}
	db.Spec.OCF = &v1alpha1.OCF{SecretParameters: []v1alpha1.SecretParameter{{SecretKeyRef: v1alpha1.SecretKeyReference{Name: "password"}}}}
	f.Resources = []*v1alpha1.Resource{db}
	return f
}

func TestDifferencesNameInlinedFields(t *testing.T) {
	f := file()
	edited := f.Resources[0].DeepCopy()
	edited.Spec.StoragePauseTimeout, edited.Spec.GroupName = &metav1.Duration{Duration: time.Minute}, "other"
	want := []string{"Resource x/db differs from the saved object in spec.groupName, spec.storagePauseTimeout"}
	if got := differences(f, contents{label(edited): edited, label(f.Cluster): f.Cluster}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSecretsOf(t *testing.T) {
	if got := secretsOf(file()); len(got) != 2 || got[0].String() != "system/key" || got[1].String() != "x/password" {
		t.Errorf("got %v", got)
	}
}

func TestReportsOverrideTheBackup(t *testing.T) {
	f := file()
	nodes := []*v1alpha1.Node{f.Nodes[0].DeepCopy(), f.Nodes[1].DeepCopy()}
	nodes[0].Status.Agent = &v1alpha1.AgentStatus{ClusterID: f.Cluster.Status.ClusterID, NodeID: 5, Voters: []int32{2, 5, 6}, Version: "old"}
	if got := nodeIDs(f, nodes); !maps.Equal(got, map[string]int32{"a": 5, "b": 2}) {
		t.Errorf("ids %v", got)
	}
	if got := hostRisks(f, nodes); len(got) != 2 || !strings.Contains(got[0], "b has not reported") || !strings.Contains(got[1], "node id 6") {
		t.Errorf("risks %q", got)
	}
	if err := hostConflict(f, nodes); err == nil || !strings.Contains(err.Error(), "upgrade it first") {
		t.Errorf("an agent without functional level 2: %v", err)
	}
}
