package main

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/inspect"
	"github.com/quorate/quorate/controllers/controllertest"
)

// TestCommonMistakes checks against a real API server that typos and missing permissions get a helpful answer.
func TestCommonMistakes(t *testing.T) {
	w := controllertest.NewWorld(t, clitest.StartAPI(t), "demo", "demo-a", "demo-b", "demo-c")
	w.Group("shop", 1, "demo-a")
	w.Settle()
	for _, name := range []string{"status", "tree"} {
		look(t, 0, name+" -n dmeo", `There are no groups in namespace "dmeo".`)
		look(t, 0, name+" -n dmeo -A", "shop")
	}
	for _, name := range []string{"events", "disks", "nlb status"} {
		look(t, 0, name+" -n dmeo", `in namespace "dmeo"`)
		look(t, 0, name+" --all-namespaces")
	}
	look(t, 0, "move shop --dry-run", "demo/shop is already on its best node, demo-a")
	look(t, 0, "move shop demo-a --dry-run", "demo/shop is already on demo-a")
	look(t, 1, "maintenance shop", "maintenance on|off rg/shop")
	look(t, 1, "maintenance demo-a on", "maintenance on|off qnode/demo-a")
	t.Run("permissions", func(t *testing.T) { mayNotListPods(t, w) })
	t.Run("orphans", func(t *testing.T) { orphans(t, w) })
}

func mayNotListPods(t *testing.T, w *controllertest.World) {
	w.Create(&rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: "viewer"},
		Rules: []rbacv1.PolicyRule{{
			APIGroups: []string{v1alpha1.SchemeGroupVersion.Group}, Resources: []string{"clusters", "quorumconfigs", "nodes", "resourcegroups"}, Verbs: []string{"get", "list"},
		}},
	}, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "viewer"},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: "viewer"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: "viewer"}},
	})
	look(t, 2, "version --as viewer", "demo-a, demo-b, demo-c", "pods is forbidden")
	look(t, 2, "logs demo-a --as viewer", "pods is forbidden", "run on demo-a: journalctl -u quorate-agent")
	look(t, 2, "logs --as viewer", "journalctl -u quorate-manager")
	look(t, 2, "status --as viewer", "demo: Unknown", "LeaseForbidden", "demo/shop")

	w.Create(&rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: "leases"},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, Verbs: []string{"get"}}},
	}, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "leases"},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: "leases"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: "monitors"}},
	})
	out := look(t, 3, "status -o nagios --as viewer --as-group monitors", "UNKNOWN", "the Resources could not be listed")
	if strings.Contains(out, "Lease") {
		t.Errorf("only the Resources should be unreadable:\n%s", out)
	}
}

func orphans(t *testing.T, w *controllertest.World) {
	group := func(name, cluster string) {
		w.Create(&v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: name}, Spec: v1alpha1.ResourceGroupSpec{ClusterName: cluster}})
	}
	resource := func(name, group string) {
		r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: name}, Spec: *w.R("shop-app").Spec.DeepCopy()}
		r.Spec.GroupName = group
		w.Create(r)
	}
	group("typo", "dmeo")
	resource("typo-app", "typo")
	resource("lost", "blgo")
	w.Settle()
	const names = `group demo/typo names Cluster "dmeo" in spec.clusterName, which does not exist`
	look(t, 2, "tree typo", names)
	look(t, 2, "events typo", names)
	look(t, 1, "explain typo", names)
	look(t, 1, "move typo", names)
	look(t, 1, "offline res/typo-app", names)
	look(t, 1, "offline res/lost", `resource demo/lost names group "blgo"`)
	look(t, 2, "tree typo -n default", `there is no group "typo" in namespace "default"`)

	other := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: w.Cluster().Spec}
	w.Create(other)
	defer func() { // later tests share the API server
		if err := w.Env.Admin.Delete(t.Context(), other); err != nil {
			t.Error(err)
		}
	}()
	group("theirs", "other")
	resource("theirs-app", "theirs")
	look(t, 2, "tree theirs --cluster demo", `group demo/theirs belongs to Cluster "other": use --cluster other`)
	check := func(line string) {
		t.Helper()
		// The third notice is that the simulated agents have another version than the manager.
		look(t, 0, line, "demo: Healthy, 3 notices", `rg/typo -n demo: spec.clusterName names Cluster "dmeo"`, `res/lost -n demo: spec.groupName names group "blgo"`)
	}
	check("status --cluster demo")
	check("status --cluster demo -o wide")
	for i := range 20 { // more groups than status looks up one by one
		group(fmt.Sprint("theirs-", i), "other")
		resource(fmt.Sprint("theirs-app-", i), fmt.Sprint("theirs-", i))
	}
	check("status --cluster demo")
	if got := clitest.Run(t, inspect.Commands, "status --cluster demo -n default"); strings.Contains(got.Printed, "NotFound") {
		t.Errorf("orphans of another namespace are shown:\n%s", got.Printed)
	}
}

func TestHungServer(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "missing"))
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel completes connections, and nothing answers
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	const status = "status --token x --insecure-skip-tls-verify --server "
	began := time.Now()
	look(t, 2, status+"https://"+silent.Addr().String(), "TLS handshake timeout", "`quorate-agent status` on a host")
	const kubectlHandshake = 10 * time.Second // the command waits as long as kubectl, and only once
	if took := time.Since(began); took < kubectlHandshake || took >= 2*kubectlHandshake {
		t.Errorf("gave up on the handshake after %s", took)
	}
	hung := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer hung.Close()
	look(t, 2, status+hung.URL+" --request-timeout 5s", "waiting for the API server at "+hung.Listener.Addr().String())
}
