package ui

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/binding"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// succeeded is the state of an activity that has ended well.
const succeeded = "Done"

// TestConsoleMove previews a move, confirms it and follows its progress.
func TestConsoleMove(t *testing.T) {
	c := bed.Begin(t)
	u := openOverview(c)
	u.follows("shop")
	u.follows("Move")
	u.follows("node-c")
	u.sees(".effects", "demo/shop from node-a to node-c")
	u.inspects("move-preview")
	if visit := c.Visited(beside.Shop); visit.Host != "node-a" {
		t.Fatalf("the preview has moved the group to %s", visit.Host)
	}
	u.clicks("#confirm")
	u.withoutReload(func() { u.sees("#outcome", succeeded) })
	u.sees("#progress", "node-c")
	u.inspects("move-progress")
	if visit := c.Visited(beside.Shop); visit.Host != "node-c" {
		t.Errorf("%s serves the group after the move", visit.Host)
	}
	u.follows("Go to")
	u.sees("#owner", "On node-c")
	u.sees("#history", "Move node-a → node-c")
}

// TestConsoleViewer checks that a user with the role quorate-viewer cannot act, even by submitting a disabled form.
func TestConsoleViewer(t *testing.T) {
	c := bed.Begin(t)
	before := c.Group("shop")
	u := signIn(c, "--kubeconfig", viewerKubeconfig(c))
	const reason = "does not allow you to patch resourcegroups"
	u.sees(".identity", "system:serviceaccount:demo:viewer")
	u.follows("shop")
	u.sees("main .toolbar button:disabled", "Move", "Take offline", "Edit", "Delete")
	u.sees("main .toolbar .denied", reason)
	u.inspects("group-as-viewer")

	u.isForbidden(chromedp.Navigate(u.Origin + "/actions/offline/groups/demo/shop"))
	u.sees("#confirm:disabled", "Take offline")
	eval[bool](u, `document.getElementById("confirm").disabled = false`)
	u.isForbidden(chromedp.Click(chromedp.CSS("#confirm")))
	u.sees("main [role=alert]", reason, "Nothing was changed")
	after := c.Group("shop")
	if after.Generation != before.Generation || after.Status.State != v1alpha1.GroupOnline {
		t.Errorf("the group has changed: generation %d, state %s", after.Generation, after.Status.State)
	}
}

// isForbidden checks that an action leads to a page with status 403.
func (u user) isForbidden(action chromedp.Action[chromedp.Void]) {
	u.c.Helper()
	if err := u.Load("acting", action); err == nil || !strings.Contains(err.Error(), "status 403") {
		u.c.Fatalf("the request was not refused: %v", err)
	}
	// Chromium logs that status as an error.
	if problems := u.TakeProblems(); len(problems) != 1 || !strings.Contains(problems[0], "403") {
		u.c.Errorf("the browser reports %q", problems)
	}
}

// viewerKubeconfig returns the path of a kubeconfig with the token of a service account that has only the role quorate-viewer.
func viewerKubeconfig(c *e2etest.Test) string {
	c.Helper()
	config, err := c.SetupConfig()
	c.Must(err)
	admin, err := client.New(config, client.Options{})
	c.Must(err)
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "viewer"}}
	c.Must(client.IgnoreAlreadyExists(admin.Create(c.Ctx, account)))
	viewer := &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "viewer"},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "quorate-viewer"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: account.Namespace, Name: account.Name}},
	}
	c.Must(client.IgnoreAlreadyExists(admin.Create(c.Ctx, viewer)))
	c.Must(binding.Await(c.Ctx, admin, viewer))
	token := &authenticationv1.TokenRequest{}
	c.Must(admin.SubResource("token").Create(c.Ctx, account, token))
	kubeconfig, err := clientcmd.LoadFromFile(c.Kubeconfig())
	c.Must(err)
	for name := range kubeconfig.AuthInfos {
		kubeconfig.AuthInfos[name] = &clientcmdapi.AuthInfo{Token: token.Status.Token}
	}
	path := filepath.Join(c.TempDir(), "kubeconfig")
	c.Must(clientcmd.WriteToFile(*kubeconfig, path))
	return path
}

// TestConsoleMarkupStaysText saves a description with markup. It must be text in a loaded page and in a live update.
func TestConsoleMarkupStaysText(t *testing.T) {
	c := bed.Begin(t)
	u := openOverview(c)
	const markup = `<img id="injected" src="x" onerror="window.injected = 1"></p><script>window.injected = 1</script> &amp;`
	staysText := func(text string) {
		t.Helper()
		u.sees("main", text)
		if eval[bool](u, `"injected" in window`) { // an element's id is a property of window too
			t.Error("the browser has interpreted the description")
		}
	}
	u.follows("news")
	u.follows("Edit")
	u.types("description", markup)
	u.follows("Preview")
	staysText(markup)
	u.inspects("edit-preview")
	u.follows("Save")
	u.sees("#outcome", succeeded)
	u.follows("Go to")
	staysText(markup)

	g := c.Group("news")
	edited := g.DeepCopy()
	edited.Spec.Description = "live " + g.Spec.Description
	u.withoutReload(func() {
		c.Must(c.Cluster.Patch(c.Ctx, edited, client.MergeFrom(g)))
		staysText("live " + markup)
	})
}
