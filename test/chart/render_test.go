package chart

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/quorate/quorate/internal/testsupport/need"
)

const (
	root = "../.."
	path = root + "/charts/quorate"
)

// helm is where the program is: beside kubectl. It is built by itself (hack/controlplane.sh helm), and whoever runs this package alone may have none.
func helm(t *testing.T) string {
	t.Helper()
	need.Test(t, need.Helm)
	return filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "helm")
}

// run runs a command and returns its standard output; the error has what it said.
func run(t *testing.T, name string, args ...string) ([]byte, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	// Helm keeps its own files where nobody else's are.
	home := t.TempDir()
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, "HOME="+home)
	cmd.Env = append(cmd.Env, "GOGC=400") // saves CPU time
	stdout, stderr := &bytes.Buffer{}, &bytes.Buffer{}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	if err := cmd.Run(); err != nil {
		return nil, errors.New(err.Error() + ": " + stderr.String())
	}
	return stdout.Bytes(), nil
}

type objects map[string]*unstructured.Unstructured

func nameOf(o *unstructured.Unstructured) string {
	return strings.TrimPrefix(o.GetNamespace()+"/"+o.GetKind()+"/"+o.GetName(), "/")
}

func parse(t *testing.T, manifests []byte) objects {
	t.Helper()
	all := objects{}
	for decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(manifests), 4096); ; {
		o := &unstructured.Unstructured{}
		if err := decoder.Decode(&o.Object); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatalf("what was rendered is no YAML: %v", err)
		}
		if len(o.Object) == 0 {
			continue
		}
		if all[nameOf(o)] != nil {
			t.Errorf("%s is there twice", nameOf(o))
		}
		all[nameOf(o)] = o
	}
}

// template renders the chart as for a first installation.
func template(t *testing.T, values string) (objects, error) {
	t.Helper()
	return templateAs(t, "quorate", "quorate-system", values)
}

// templateAs renders it for a release of another name or in another namespace.
func templateAs(t *testing.T, release, namespace, values string) (objects, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(file, []byte(values), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := run(t, helm(t), "template", release, path, "--namespace", namespace, "--include-crds", "--values", file)
	if err != nil {
		return nil, err
	}
	return parse(t, out), nil
}
