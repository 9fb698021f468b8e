package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func autonomyOf(cluster *unstructured.Unstructured) string {
	value, _, _ := unstructured.NestedString(cluster.Object, "spec", "autonomy")
	return value
}

// TestAutonomyWithoutLookup renders the chart without an API server, as Argo CD does at every sync.
func TestAutonomyWithoutLookup(t *testing.T) {
	for values, want := range map[string]string{
		madeCluster:                                   "Enabled",
		madeCluster + "    autonomy: Disabled\n":      "Disabled",
		madeCluster + "  createHeartbeatKey: false\n": "",
	} {
		rendered, err := template(t, values)
		if err != nil {
			t.Fatal(err)
		}
		got := "no Cluster"
		for _, o := range rendered {
			if o.GetKind() == "Cluster" {
				got = autonomyOf(o)
			}
		}
		if got != want {
			t.Errorf("autonomy is %q, want %q, with the additional values %q", got, want, strings.TrimPrefix(values, madeCluster))
		}
	}
}

// expectAutonomy checks the setting of the Cluster of madeCluster.
func (s *server) expectAutonomy(after, want string) {
	s.t.Helper()
	if got := autonomyOf(s.get("quorate.io/v1alpha1", "Cluster", "", "prod")); got != want {
		s.t.Errorf("after %s, autonomy is %q, want %q", after, got, want)
	}
}

// setAutonomy changes the setting as kubectl patch does.
func (s *server) setAutonomy(value string) {
	s.t.Helper()
	patch := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"autonomy":"`+value+`"}}`))
	if err := s.client.Patch(s.t.Context(), s.get("quorate.io/v1alpha1", "Cluster", "", "prod"), patch); err != nil {
		s.t.Fatal(err)
	}
}

// withoutAutonomy writes a copy of the chart that never names the field, like that of the first release.
func withoutAutonomy(t *testing.T) string {
	t.Helper()
	dir := older(t)
	file := filepath.Join(dir, "templates", "cluster.yaml")
	now, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before := strings.Replace(string(now), `set $defaults "autonomy" "Enabled"`, `""`, 1)
	if before == string(now) {
		t.Fatal("the template sets autonomy in another way now")
	}
	if err := os.WriteFile(file, []byte(before), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestUpgradeKeepsAutonomy upgrades a Cluster whose manifest never named the field, and then one that this chart has created.
func TestUpgradeKeepsAutonomy(t *testing.T) {
	helm(t)
	s := newServer(t)
	values := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(values, []byte(madeCluster), 0o600); err != nil {
		t.Fatal(err)
	}
	const noValidation = "--disable-openapi-validation" // it is slow, and TestLife validates the same manifests
	upgrade := func() { s.helm("upgrade", "quorate", path, "--values", values, noValidation) }
	s.helm("install", "quorate", withoutAutonomy(t), "--create-namespace", "--values", values, noValidation)
	upgrade()
	s.expectAutonomy("an upgrade", "Disabled")

	// kubectl replace and Argo CD's Replace option send the whole manifest, so the API server applies the CRD's default again.
	cluster := s.get("quorate.io/v1alpha1", "Cluster", "", "prod")
	unstructured.RemoveNestedField(cluster.Object, "spec", "autonomy")
	if err := s.client.Update(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	s.expectAutonomy("replacing it with a manifest without the field", "Disabled")

	s.setAutonomy("Enabled")
	upgrade()
	s.expectAutonomy("enabling it and upgrading", "Enabled")

	if err := s.client.Delete(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	upgrade()
	s.expectAutonomy("the chart created the Cluster", "Enabled")
	upgrade()
	s.expectAutonomy("another upgrade", "Enabled")
	s.setAutonomy("Disabled")
	upgrade()
	s.expectAutonomy("disabling it and upgrading", "Disabled")
}
