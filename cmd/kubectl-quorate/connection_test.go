package main

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
)

// TestKubectlFlags checks the flags that come from kubectl against a real API server.
func TestKubectlFlags(t *testing.T) {
	w := controllertest.NewWorld(t, clitest.StartAPI(t), "team", "team-a", "team-b", "team-c")
	w.Group("shop", 1, "team-a")
	w.Settle()
	t.Run("impersonation", func(t *testing.T) { impersonation(t, w) })
	t.Run("server", serverOverride)
	t.Run("namespaces", func(t *testing.T) { namespaces(t, w) })
}

// kubeconfigFlag returns a --kubeconfig flag for an edited copy of $KUBECONFIG.
func kubeconfigFlag(t *testing.T, edit func(*clientcmdapi.Config, *clientcmdapi.Context)) string {
	t.Helper()
	config, err := clientcmd.LoadFromFile(os.Getenv("KUBECONFIG"))
	if err != nil {
		t.Fatal(err)
	}
	edit(config, config.Contexts[config.CurrentContext])
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*config, path); err != nil {
		t.Fatal(err)
	}
	return " --kubeconfig " + path
}

func impersonation(t *testing.T, w *controllertest.World) {
	w.Create(&rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: "readers"},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{v1alpha1.SchemeGroupVersion.Group}, Resources: []string{"*"}, Verbs: []string{"get", "list"}}},
	}, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "readers"},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: "readers"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: "readers"}},
	})
	look(t, 2, "status --as guest", `User "guest" cannot list`)
	look(t, 2, "status --as guest --as-group readers", "team/shop", "LeaseForbidden")
	look(t, 2, "pause team-b --as guest --as-group readers", `User "guest" cannot patch`)
	if got := w.Node("team-b").Spec.Availability; got == v1alpha1.AvailabilityPaused {
		t.Errorf("a reader has set the availability to %s", got)
	}
	manager, err := w.Env.Kubeconfig()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, manager, 0o600); err != nil {
		t.Fatal(err)
	}
	look(t, 2, "status --as guest --as-group readers --kubeconfig "+path, `refused the request as "guest"; check that you may impersonate`)
}

func serverOverride(t *testing.T) {
	closed := httptest.NewTLSServer(http.NotFoundHandler())
	closed.Close()
	var server string
	wrong := kubeconfigFlag(t, func(config *clientcmdapi.Config, current *clientcmdapi.Context) {
		cluster := config.Clusters[current.Cluster]
		server, cluster.Server = cluster.Server, closed.URL
	})
	look(t, 2, "status"+wrong, "connection refused")
	look(t, 0, "status --server "+server+wrong, "team/shop")
	two := kubeconfigFlag(t, func(config *clientcmdapi.Config, current *clientcmdapi.Context) {
		config.Clusters[current.Cluster+"/2"] = config.Clusters[current.Cluster].DeepCopy()
		config.Clusters[current.Cluster].Server = closed.URL
	})
	look(t, 0, "status"+two, "team/shop")
	look(t, 2, "status -s "+closed.URL+two, "connection refused")
}

// namespaces checks NAMESPACE/NAME, and that the context's namespace applies only where a command would otherwise fail.
func namespaces(t *testing.T, w *controllertest.World) {
	in := func(namespace string) string {
		return kubeconfigFlag(t, func(_ *clientcmdapi.Config, current *clientcmdapi.Context) { current.Namespace = namespace })
	}
	team, other := in("team"), in("other")
	for line, want := range map[string]string{
		"tree team/shop":                             "shop-ip",
		"explain rg/team/shop":                       "team/shop",
		"move team/shop team-b --dry-run":            "ResourceGroup team/shop",
		"maintenance on team/shop --dry-run":         "ResourceGroup team/shop",
		"offline team/shop --dry-run":                "ResourceGroup team/shop",
		"offline team/shop-app --dry-run":            "Resource team/shop-app",
		"logs team/shop-app":                         "team.shop-app.log",
		"regroup res/shop-ip --to team/shop -o json": `"namespace": "team"`,
		"status" + other:                             "team/shop",
		"offline shop --dry-run" + other:             "ResourceGroup team/shop",
		"logs res/shop-app" + team:                   "team.shop-app.log",
	} {
		look(t, 0, line, want)
	}
	look(t, 0, "events team/shop")
	look(t, 1, "move team/shop -n other", `"team/shop" conflicts with --namespace other`)
	look(t, 1, "regroup team/shop-ip --to other/shop", "another namespace")
	look(t, 2, "logs res/shop-app", `"shop-app" not found`)

	w.Create(&v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "shop"}, Spec: v1alpha1.ResourceGroupSpec{ClusterName: w.Name}})
	for _, r := range controllertest.GroupResources("default", "shop", 2) {
		if disk := r.Spec.LoopbackDisk; disk != nil {
			disk.MountPath += "-2"
		}
		w.Create(r)
	}
	w.Settle()
	look(t, 1, "offline shop --dry-run", "several namespaces")
	look(t, 1, "offline shop --dry-run"+other, "several namespaces")
	look(t, 0, "offline shop --dry-run"+team, "ResourceGroup team/shop")
	look(t, 0, "offline res/shop-app --dry-run"+team, "Resource team/shop-app")
	look(t, 0, "offline shop -n default --dry-run"+team, "ResourceGroup default/shop")
	look(t, 0, "regroup res/shop-ip --to shop --wait=false -o json"+team, `"namespace": "default"`)
	look(t, 0, "fail team/shop-ip --wait=false", "team/shop-ip")
	if w.R("shop-ip").Annotations[v1alpha1.SimulateFailureAnnotation] == "" {
		t.Error("fail did not annotate team/shop-ip")
	}
}

func TestRequestTimeout(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "missing"))
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel completes connections, and nothing answers
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	flags := " --server http://" + silent.Addr().String() + " --request-timeout "
	for _, name := range []string{"status", "drain node-a", "logs", "version"} {
		began := time.Now()
		look(t, 2, name+flags+"200ms", silent.Addr().String())
		if took := time.Since(began); took < 200*time.Millisecond || took > 20*time.Second {
			t.Errorf("%s gave up after %s", name, took)
		}
	}
	look(t, 2, "status"+flags+"soon", "Invalid timeout value")
}
