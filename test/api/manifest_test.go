package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/manifest"
)

const manifests = "testdata/manifests"

// TestReaderAgreesWithKubectl requires that pkg/manifest accepts exactly the files that kubectl and the API server accept, and reads
// the same objects from them.
func TestReaderAgreesWithKubectl(t *testing.T) {
	k := newDryRunner(t)
	files, _ := filepath.Glob(manifests + "/[a-z]*.*")
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		files = []string{manifests + "/merge-key-overridden.yaml", manifests + "/label-with-space.yaml"}
	}
	var inputs []variation
	for _, file := range files {
		inputs = append(inputs, variation{name: filepath.Base(file), text: string(readFile(t, file))})
	}
	k.compareAll(t, inputs)
}

func TestReaderAgreesOnVariations(t *testing.T) {
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	k := newDryRunner(t)
	valid := string(readFile(t, manifests+"/valid.yaml"))
	inputs := directedVariations(t, valid)
	for seed := range *variationSeeds {
		inputs = append(inputs, variation{name: fmt.Sprint("seed ", seed), text: randomVariation(t, valid, seed)})
	}
	k.compareAll(t, inputs)
	t.Run("kustomize", func(t *testing.T) {
		dir := t.TempDir()
		if err := errors.Join(os.CopyFS(dir+"/base", os.DirFS(manifests+"/kustomization-with-patch")),
			os.WriteFile(dir+"/kustomization.yaml", []byte("namespace: default\nresources: [base]\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		rendered, err := k.run(t, nil, "kustomize", dir)
		if err != nil || !k.compare(t, rendered, "") {
			t.Errorf("the output of kustomize was refused: %v", err)
		}
	})
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// dryRunner runs the real kubectl, with one cache of the API's description for all runs.
type dryRunner struct{ home string }

func newDryRunner(t *testing.T) dryRunner {
	t.Helper()
	user, err := testEnv.AddUser(envtest.User{Name: "root", Groups: []string{"system:masters"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	k := dryRunner{home: t.TempDir()}
	text, err := user.KubeConfig()
	if err = errors.Join(err, os.WriteFile(k.home+"/kubeconfig", text, 0o600)); err != nil {
		t.Fatal(err)
	}
	return k
}

func (k dryRunner) run(t *testing.T, input []byte, args ...string) ([]byte, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "kubectl"), args...)
	var stderr strings.Builder
	cmd.Env, cmd.Stdin, cmd.Stderr = append(os.Environ(), "HOME="+k.home, "KUBECONFIG="+k.home+"/kubeconfig"), bytes.NewReader(input), &stderr
	out, err := cmd.Output()
	if _, refused := errors.AsType[*exec.ExitError](err); refused {
		return nil, errors.New(stderr.String())
	}
	if err != nil {
		t.Fatal(err)
	}
	return out, nil
}

// compareAll starts kubectl once for the inputs that the reader accepts, and once for those that it refuses. An input about which
// these runs leave a doubt is compared alone.
func (k dryRunner) compareAll(t *testing.T, inputs []variation) {
	t.Helper()
	dirs := map[bool]string{true: t.TempDir(), false: t.TempDir()}
	var sets []*manifest.Set
	var accepted, alone []variation
	refused := map[string]variation{}
	for i, v := range inputs {
		if v.differs != "" {
			alone = append(alone, v)
			continue
		}
		set, problems := manifest.Read([]manifest.Source{{Name: v.name, Content: []byte(v.text)}}, manifest.Options{})
		path := fmt.Sprintf("%s/%06d.yaml", dirs[len(problems) == 0], i)
		if err := os.WriteFile(path, []byte(v.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if len(problems) == 0 {
			sets, accepted = append(sets, set), append(accepted, v)
		} else {
			refused[path] = v
		}
	}
	t.Logf("the reader accepts %d inputs, and refuses %d", len(accepted), len(refused))
	_, refusals := k.run(t, nil, "apply", "--dry-run=server", "-f", dirs[false])
	for path, v := range refused {
		if !strings.Contains(fmt.Sprint(refusals), path) {
			alone = append(alone, v)
		}
	}
	if out, err := k.run(t, nil, "apply", "--dry-run=server", "-o", "json", "-f", dirs[true]); err != nil {
		t.Errorf("kubectl refuses what the reader accepts; a file's number is its index among the inputs:\n%v", err)
		alone = append(alone, accepted...)
	} else {
		sameObjects(t, storedObjects(t, out), sets...)
	}
	for _, v := range alone {
		t.Run(v.name, func(t *testing.T) { k.compare(t, []byte(v.text), v.differs) })
	}
}

// sameObjects requires that the sets have the stored objects, which are in the order of the sets.
func sameObjects(t *testing.T, stored []*unstructured.Unstructured, sets ...*manifest.Set) {
	t.Helper()
	var owners []*manifest.Set
	for _, set := range sets {
		owners = append(owners, slices.Repeat([]*manifest.Set{set}, set.Counts().Checked)...)
	}
	if len(stored) != len(owners) {
		t.Fatalf("kubectl applied %d objects, and the reader has %d", len(stored), len(owners))
	}
	for i, o := range stored {
		got := &unstructured.Unstructured{Object: owners[i].Raw(o.GetKind(), o.GetNamespace(), o.GetName())}
		if diff := cmp.Diff(essence(t, o), essence(t, got)); diff != "" {
			input, _ := owners[i].Locate(o.GetKind(), o.GetNamespace(), o.GetName(), "")
			t.Errorf("%s: %s %s (-server +reader):\n%s", input, o.GetKind(), o.GetName(), diff)
		}
	}
}

// compare reports whether the server accepts the text. differs is set where kubectl drops a part of the text without a message: it is
// what the reader must say about that.
func (k dryRunner) compare(t *testing.T, text []byte, differs string) bool {
	t.Helper()
	out, refusal := k.run(t, text, "apply", "--dry-run=server", "-o", "json", "-f", "-")
	set, problems := manifest.Read([]manifest.Source{{Name: "-", Content: text}}, manifest.Options{})
	switch {
	case differs != "":
		if said := fmt.Sprint(problems, set.Warnings()); refusal != nil || !strings.Contains(said, differs) {
			t.Errorf("kubectl: %v\nthe reader: %s; want %q", refusal, said, differs)
		}
	case (refusal != nil) != (len(problems) > 0):
		t.Errorf("kubectl: %v\nthe reader: %v\ninput: %q", refusal, problems, text)
	case refusal == nil:
		sameObjects(t, storedObjects(t, out), set)
	}
	return refusal == nil
}

// storedObjects returns the objects of this API in kubectl's output.
func storedObjects(t *testing.T, out []byte) (objects []*unstructured.Unstructured) {
	t.Helper()
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		o := &unstructured.Unstructured{}
		if err := decoder.Decode(o); errors.Is(err, io.EOF) {
			return objects
		} else if err != nil {
			t.Fatal(err)
		}
		add := func(item runtime.Object) error {
			if u, ok := item.(*unstructured.Unstructured); ok && u.GroupVersionKind().Group == v1alpha1.SchemeGroupVersion.Group {
				objects = append(objects, u)
			}
			return nil
		}
		if o.EachListItem(add) != nil {
			_ = add(o) // it is no list
		}
	}
}

// essence is what both sides must agree on.
func essence(t *testing.T, o *unstructured.Unstructured) map[string]any {
	t.Helper()
	result := map[string]any{"spec": o.Object["spec"], "namespace": o.GetNamespace()}
	labels, _, err := unstructured.NestedNullCoercingStringMap(o.Object, "metadata", "labels")
	if err != nil {
		t.Fatal(err)
	}
	for key, value := range labels {
		result["label "+key] = value
	}
	return result
}
