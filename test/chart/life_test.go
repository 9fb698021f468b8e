package chart

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/quorate/quorate/internal/testsupport/apiserver"
	"github.com/quorate/quorate/internal/testsupport/need"
)

// server is a real API server with nothing on it.
type server struct {
	t          *testing.T
	client     client.Client
	kubeconfig string
}

func newServer(t *testing.T) *server {
	t.Helper()
	need.Test(t, need.APIServer, need.Helm)
	env := &envtest.Environment{ControlPlaneStartTimeout: time.Minute, ControlPlaneStopTimeout: time.Minute}
	cfg, err := apiserver.Start(env)
	if err != nil {
		t.Fatalf("starting the API server that KUBEBUILDER_ASSETS names: %v", err)
	}
	t.Cleanup(func() {
		if err := env.Stop(); err != nil {
			t.Error(err)
		}
	})
	s := &server{t: t, kubeconfig: filepath.Join(t.TempDir(), "kubeconfig")}
	if s.client, err = client.New(cfg, client.Options{}); err != nil {
		t.Fatal(err)
	}
	user, err := env.AddUser(envtest.User{Name: "operator", Groups: []string{"system:masters"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	content, err := user.KubeConfig()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.kubeconfig, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *server) helm(args ...string) {
	s.t.Helper()
	began := time.Now()
	if _, err := run(s.t, helm(s.t), append(args, "--namespace", "quorate-system", "--kubeconfig", s.kubeconfig)...); err != nil {
		s.t.Fatalf("helm %s: %v", args[0], err)
	}
	s.t.Logf("helm %s took %v", args[0], time.Since(began).Round(time.Millisecond))
}

// get is an object; nil if it is not there.
func (s *server) get(apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	s.t.Helper()
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind(schema.FromAPIVersionAndKind(apiVersion, kind))
	err := s.client.Get(s.t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, o)
	if client.IgnoreNotFound(err) != nil {
		s.t.Fatal(err)
	}
	if err != nil {
		return nil
	}
	return o
}

// uids are those of what has to outlive all that is done to a release; the content of the heartbeats' key is among them.
func (s *server) uids() map[string]string {
	s.t.Helper()
	out := map[string]string{}
	for _, key := range [][4]string{
		{"apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "nodes.quorate.io"},
		{"quorate.io/v1alpha1", "Cluster", "", "prod"},
		{"quorate.io/v1alpha1", "QuorumConfig", "", "prod"},
		{"quorate.io/v1alpha1", "Node", "", "a"},
		{"quorate.io/v1alpha1", "Node", "", "b"},
		{"v1", "Secret", "quorate-system", "prod-key"},
		{"apps/v1", "DaemonSet", "quorate-system", "quorate-agent"},
		{"v1", "ServiceAccount", "quorate-system", "quorate-agent"},
		{"rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "", "quorate-agent"},
		{"admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", "", "quorate-agent-nodes"},
	} {
		o := s.get(key[0], key[1], key[2], key[3])
		name := key[1] + " " + key[3]
		switch {
		case o == nil:
			out[name] = "missing"
		case o.GetDeletionTimestamp() != nil:
			out[name] = "deleted, and held by " + strings.Join(o.GetFinalizers(), ", ")
		default:
			data, _, _ := unstructured.NestedString(o.Object, "data", "key")
			out[name] = string(o.GetUID()) + data
		}
	}
	return out
}

// older is the chart with other CRDs, as of an earlier version.
func older(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "quorate")
	if err := os.CopyFS(dir, os.DirFS(path)); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "crds", "quorate.io_nodes.yaml")
	now, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before := bytes.Replace(now, []byte("    - qnode\n"), []byte("    - oldnode\n"), 1)
	if bytes.Equal(before, now) {
		t.Fatal("Nodes have another short name now: take that")
	}
	if err := os.WriteFile(file, before, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func (s *server) shortName() string {
	s.t.Helper()
	crd := s.get("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "nodes.quorate.io")
	if crd == nil {
		return ""
	}
	names, _, _ := unstructured.NestedStringSlice(crd.Object, "spec", "names", "shortNames")
	return strings.Join(names, " ")
}

// TestLife installs a release with a whole Cluster, upgrades it with its CRDs, rolls it back, removes it, and installs it again. What the hosts
// need stays the same from beginning to end, even a Node that a finalizer holds.
func TestLife(t *testing.T) {
	helm(t)
	s := newServer(t)
	values := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(values, []byte(madeCluster), 0o600); err != nil {
		t.Fatal(err)
	}
	s.helm("install", "quorate", older(t), "--create-namespace", "--values", values)
	s.expectAutonomy("the installation", "Enabled")
	begun := s.uids()
	for name, uid := range begun {
		if uid == "missing" {
			t.Errorf("%s was not installed", name)
		}
	}
	if got := s.shortName(); got != "oldnode" {
		t.Errorf("short name of Nodes after the installation: %q", got)
	}
	owns := s.get("quorate.io/v1alpha1", "Node", "", "a")
	if owns == nil {
		t.FailNow()
	}
	owns.SetFinalizers([]string{"quorate.io/departure"}) // as the manager holds a Node that has groups
	if err := s.client.Update(t.Context(), owns); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.client.Delete(context.WithoutCancel(t.Context()), owns) })

	same := func(after string, manager bool) {
		t.Helper()
		if diff := cmp.Diff(begun, s.uids()); diff != "" {
			t.Errorf("after the %s (-installed +now):\n%s", after, diff)
		}
		if there := s.get("apps/v1", "Deployment", "quorate-system", "quorate-manager") != nil; there != manager {
			t.Errorf("after the %s: managers are there: %t", after, there)
		}
	}
	s.helm("upgrade", "quorate", path, "--values", values)
	same("upgrade", true)
	if got := s.shortName(); got != "qnode" {
		t.Errorf("the upgrade did not bring the new CRDs: the short name of Nodes is %q", got)
	}
	s.helm("upgrade", "quorate", path, "--values", values, "--set", "manager.replicas=3")
	same("second upgrade", true)
	s.helm("rollback", "quorate", "1")
	same("rollback", true)
	s.helm("uninstall", "quorate")
	same("removal", false)
	s.helm("install", "quorate", path, "--values", values)
	same("second installation", true)
	s.expectAutonomy("the second installation", "Enabled")
}
