package secrets

import (
	"encoding/json"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// TestAgentSecretsOutliveTheAPI: an agent that starts without the API server has the credentials of the other nodes' fence devices,
// and the secret parameters of OCF resources.
func TestAgentSecretsOutliveTheAPI(t *testing.T) {
	ref := func(name string) *v1alpha1.SecretReference {
		return &v1alpha1.SecretReference{Namespace: "shop", Name: name}
	}
	node := func(name string, levels ...v1alpha1.FencingLevel) *v1alpha1.Node {
		return &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.NodeSpec{ClusterName: "prod", Fencing: levels}}
	}
	meta := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "shop", Name: name} }
	secret := func(name string) *corev1.Secret {
		return &corev1.Secret{ObjectMeta: meta(name), Data: map[string][]byte{"password": []byte(name)}}
	}
	db := &v1alpha1.Resource{ObjectMeta: meta("db"), Spec: v1alpha1.ResourceSpec{GroupName: "shop"}}
	db.Spec.OCF = &v1alpha1.OCF{SecretParameters: []v1alpha1.SecretParameter{
		{Name: "test_passwd", SecretKeyRef: v1alpha1.SecretKeyReference{Name: "db", Key: "password"}},
	}}
	api := agenttest.NewClient(t, secret("own"), secret("bmc"), secret("pdu"), secret("db"), db,
		&v1alpha1.ResourceGroup{ObjectMeta: meta("shop"), Spec: v1alpha1.ResourceGroupSpec{ClusterName: "prod"}},
		node("a", v1alpha1.FencingLevel{SecretRef: ref("own")}),
		node("b", v1alpha1.FencingLevel{SecretRef: ref("bmc")}, v1alpha1.FencingLevel{Devices: []v1alpha1.FencingDevice{{}, {SecretRef: ref("pdu")}}}))
	cfg := Config{
		Cluster: "prod", Objects: func() *apicache.Reader { return nil }, Settings: func() *state.Settings { return &state.Settings{NodeName: "a"} },
		Path: filepath.Join(t.TempDir(), FileName), Problems: state.NewProblems(func() {}),
	}
	first := New(cfg)
	first.Load()
	first.refresh(t.Context(), agenttest.ReaderOf(api))
	if err := api.Delete(t.Context(), secret("pdu")); err != nil {
		t.Fatal(err)
	}
	first.refresh(t.Context(), agenttest.ReaderOf(api))
	if list := cfg.Problems.List(); len(list) != 1 || list[0].Reason != v1alpha1.ProblemFencing || list[0].Object != "shop/pdu" {
		t.Errorf("problems after a Secret was deleted: %+v", list)
	}

	next := New(cfg)
	next.Load()
	for name, want := range map[string]string{"bmc": "bmc", "pdu": "pdu", "own": ""} {
		if data, err := next.Get(t.Context(), "shop", name); string(data["password"]) != want {
			t.Errorf("Secret %s: %q, %v; want %q", name, data, err, want)
		}
	}
	spec, err := json.Marshal(db.Spec)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := next.Variables(t.Context(), "shop", spec); err != nil || got["test_passwd"] != "db" {
		t.Errorf("Variables() = %v, %v", got, err)
	}
}
