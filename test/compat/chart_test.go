package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
)

const root = "../.."

func tool(name string) string { return filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), name) }

func run(t *testing.T, name string, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s(make test-compat installs the tools)", cmd, err, &stderr)
	}
	return out
}

// TestFrozenChartValues renders this chart with the release's values in place of its defaults, as
// `helm upgrade --reuse-values` does. Every object that the release installed must still be there.
func TestFrozenChartValues(t *testing.T) {
	need.Test(t, need.Helm)
	frozen.Each(t, "chart/values.yaml", func() ([]byte, error) {
		return os.ReadFile(root + "/charts/quorate/values.yaml")
	}, func(t *testing.T, s frozen.Sample) {
		chart := t.TempDir()
		must(t, os.CopyFS(chart, os.DirFS(root+"/charts/quorate")))
		must(t, os.WriteFile(chart+"/values.yaml", s.Bytes, 0o600))
		installed := map[string]bool{}
		for document := range bytes.SplitSeq(run(t, tool("helm"), "template", "quorate", chart, "--namespace=quorate-system"), []byte("\n---\n")) {
			var o metav1.PartialObjectMetadata
			must(t, yaml.Unmarshal(document, &o))
			installed[o.Kind+" "+o.Name] = o.Kind != ""
		}
		frozen.WantValues(t, s, installed)
	})
}
