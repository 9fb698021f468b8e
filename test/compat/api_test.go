package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
)

func TestFrozenKinds(t *testing.T) {
	frozen.JSON[v1alpha1.Cluster](t, "api/cluster.json")
	frozen.JSON[v1alpha1.Node](t, "api/node.json")
	frozen.JSON[v1alpha1.QuorumConfig](t, "api/quorumconfig.json")
	frozen.JSON[v1alpha1.ResourceGroup](t, "api/resourcegroup.json")
	frozen.JSON[v1alpha1.Resource](t, "api/resource.json")
	frozen.JSON[v1alpha1.LogRequest](t, "api/logrequest.json")
}

// apiServer is a real API server with the CRDs of this tree.
type apiServer struct {
	client.Client
	kubeconfig     []byte
	kubeconfigFile string
}

func TestFrozenOnAPIServer(t *testing.T) {
	need.Test(t, need.APIServer, need.Binaries)
	env := &envtest.Environment{
		CRDDirectoryPaths: []string{root + "/config/crd/bases"}, CRDInstallOptions: envtest.CRDInstallOptions{MaxTime: time.Minute},
		ControlPlaneStartTimeout: 2 * time.Minute, ControlPlaneStopTimeout: time.Minute,
	}
	t.Cleanup(func() { must(t, env.Stop()) })
	config, err := env.Start()
	must(t, err)
	a := &apiServer{kubeconfig: env.KubeConfig, kubeconfigFile: filepath.Join(t.TempDir(), "kubeconfig")}
	a.Client, err = client.New(config, client.Options{FieldValidation: metav1.FieldValidationStrict})
	must(t, errors.Join(err, os.WriteFile(a.kubeconfigFile, a.kubeconfig, 0o600)))
	must(t, a.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}))
	t.Run("lease witness", a.testLeaseWitness)
	t.Run("manifests", a.testManifests)
	t.Run("stored objects", a.testStoredObjects)
	t.Run("commands", a.testCommands)
}

// testManifests applies the release's sample manifests. A resource whose fingerprint has changed, for example through a
// new default, would be restarted by the upgrade.
func (a *apiServer) testManifests(t *testing.T) {
	frozen.Each(t, "api/manifests.jsonl", func() (lines []byte, _ error) {
		files, err := filepath.Glob(root + "/config/samples/*.yaml")
		must(t, err)
		nested, err := filepath.Glob(root + "/config/samples/*/*.yaml")
		for _, file := range append(files, nested...) {
			raw, err := os.ReadFile(file)
			must(t, err)
			for document := range bytes.SplitSeq(raw, []byte("\n---\n")) {
				line, err := yaml.YAMLToJSON(document)
				must(t, err)
				if bytes.HasPrefix(line, []byte(`{"apiVersion":"quorate.io/`)) {
					lines = append(append(lines, line...), '\n')
				}
			}
		}
		return lines, err
	}, func(t *testing.T, s frozen.Sample) {
		var fingerprints []string
		for line := range bytes.Lines(s.Bytes) {
			o := parse(t, line)
			o.SetNamespace("demo")
			must(t, a.Create(t.Context(), o, client.DryRunAll))
			if o.GetKind() != "Resource" {
				continue
			}
			var r v1alpha1.Resource
			must(t, json.Unmarshal(encode(t, o), &r))
			sum, err := lifecycle.SavedFingerprint(string(r.Spec.Type), encode(t, r.Spec), "name")
			must(t, err)
			fingerprints = append(fingerprints, "fingerprint of "+r.Name+": "+sum)
		}
		frozen.WantValues(t, s, fingerprints)
	})
}

// testStoredObjects restores the objects of a cluster that the release ran. No spec or status field may be refused or pruned.
func (a *apiServer) testStoredObjects(t *testing.T) {
	frozen.Each(t, "api/stored.jsonl", func() ([]byte, error) { return runCluster(t), nil }, func(t *testing.T, s frozen.Sample) {
		for line := range bytes.Lines(s.Bytes) {
			frozen.WantContent(t, line, encode(t, a.restore(t, line)))
		}
	})
}

// runCluster returns the objects of a lab after a move and a failover.
func runCluster(t *testing.T) []byte {
	t.Helper()
	ctx := t.Context()
	bed, err := beside.NewBed(ctx, lab.Options{Name: "freeze", Hosts: 2, ConfigDir: root + "/config"}, root+"/config/samples/two-node")
	if bed != nil {
		defer func() { must(t, bed.Down(ctx)) }()
	}
	must(t, err)
	must(t, bed.Home(ctx, beside.Shop, beside.News))
	must(t, bed.Cluster.Move(ctx, beside.Recovery, beside.Shop.Group, "node-b"))
	_, err = bed.Kill(ctx, "node-b")
	must(t, err)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, beside.Shop.Group, "node-a"))
	return export(t, bed.Kubeconfig(), "quorate", "--all-namespaces")
}

// testCommands checks the top-level members that commands print about the stored objects. TestFrozenOutput in
// cmd/kubectl-quorate covers every field below them.
func (a *apiServer) testCommands(t *testing.T) {
	// Without a leading manager, the state would be unknown.
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.SystemNamespace}}
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: namespace.Name, Name: "quorate-manager"}}
	must(t, client.IgnoreAlreadyExists(a.Create(t.Context(), namespace)))
	must(t, a.Create(t.Context(), lease))
	for _, command := range []string{"status", "tree", "disks", "events", "quorum", "nlb status", "version", "explain rg/shop -n demo"} {
		lease.Spec.RenewTime = new(metav1.NowMicro())
		must(t, a.Update(t.Context(), lease))
		args := append(strings.Fields(command), "--output=json", "--kubeconfig="+a.kubeconfigFile)
		// Some commands report the lost node in their exit code.
		out, exit := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), args...).Output()
		frozen.Each(t, "cli/output/"+args[0]+".json", func() ([]byte, error) { return out, nil }, func(t *testing.T, s frozen.Sample) {
			var want, got map[string]json.RawMessage
			if err := errors.Join(json.Unmarshal(s.Bytes, &want), json.Unmarshal(out, &got)); err != nil {
				t.Fatalf("%v (%v)", err, exit)
			}
			for name := range want {
				if got[name] == nil {
					t.Errorf("the release printed %q; this build prints %s", name, out)
				}
			}
		})
	}
}

// export returns objects, one per line, without the metadata that an API server assigns.
func export(t *testing.T, kubeconfig, kinds, scope string) (lines []byte) {
	t.Helper()
	var list unstructured.UnstructuredList
	must(t, list.UnmarshalJSON(run(t, tool("kubectl"), "get", kinds, scope, "--output=json", "--kubeconfig="+kubeconfig)))
	for _, o := range list.Items {
		for _, field := range []string{"uid", "resourceVersion", "creationTimestamp", "generation", "finalizers"} {
			unstructured.RemoveNestedField(o.Object, "metadata", field)
		}
		lines = append(append(lines, encode(t, &o)...), '\n')
	}
	return lines
}

// restore replaces an object with an exported one and returns what the API server has stored.
func (a *apiServer) restore(t *testing.T, line []byte) *unstructured.Unstructured {
	t.Helper()
	must(t, client.IgnoreNotFound(a.Delete(t.Context(), parse(t, line))))
	o := parse(t, line)
	must(t, a.Create(t.Context(), o))
	if status := parse(t, line).Object["status"]; status != nil {
		o.Object["status"] = status
		must(t, a.Status().Update(t.Context(), o))
	}
	return o
}

func parse(t *testing.T, raw []byte) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	must(t, o.UnmarshalJSON(raw))
	return o
}

func encode[T any](t *testing.T, v T) []byte {
	t.Helper()
	raw, err := json.Marshal(v)
	must(t, err)
	return raw
}
