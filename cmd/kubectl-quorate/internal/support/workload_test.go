package support

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/internal/logcrypt"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/version"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// agentClient has the roles and admission policies of a node's agent.
func agentClient(t *testing.T, env *controllertest.Environment, node string) client.Client {
	t.Helper()
	kubeconfig, err := env.OperatorKubeconfig()
	if err != nil {
		t.Fatal(err)
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	config.QPS, config.Impersonate.UserName, config.Impersonate.Groups = -1, "quorate:agent:"+node, []string{"quorate:agents"}
	api, err := client.New(config, client.Options{Scheme: env.Scheme})
	if err != nil {
		t.Fatal(err)
	}
	return api
}

// answer plays the agent of a node until the test ends. Only applications have output.
func answer(t *testing.T, env *controllertest.Environment, node string) {
	t.Helper()
	api := agentClient(t, env, node)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ctx := t.Context(); tick.Sleep(ctx, 50*time.Millisecond) == nil; {
			var list v1alpha1.LogRequestList
			err := api.List(ctx, &list, client.MatchingFields{"spec.nodeName": node})
			for i := 0; err == nil && i < len(list.Items); i++ {
				err = answerOne(ctx, api, &list.Items[i])
			}
			if client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
				t.Error(err)
				return
			}
		}
	})
}

func answerOne(ctx context.Context, api client.Client, request *v1alpha1.LogRequest) (err error) {
	if request.Status.Result != "" {
		return nil
	}
	patch := client.MergeFrom(request.DeepCopy())
	request.Status.Result = v1alpha1.LogNotApplicable
	if spec := request.Spec; strings.HasSuffix(spec.ResourceName, "-app") {
		request.Status.Result = v1alpha1.LogReturned
		text := fmt.Sprintf("%d lines from %s\r\n\x1b[2Jlast", spec.TailLines, spec.NodeName)
		if request.Status.Output, err = logcrypt.Seal(request, text); err != nil {
			return err
		}
	}
	return api.Status().Patch(ctx, request, patch)
}

func setLevel(t *testing.T, w *controllertest.World, node string, level int32) {
	t.Helper()
	n := w.Node(node)
	n.Status.Agent.FunctionalLevel = level
	if err := w.Env.Admin.Status().Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
}

func bind(w *controllertest.World, user, role string) {
	w.Create(&rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: w.Name, Name: user},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: user}},
	})
}

func logs(t *testing.T, code int, line string, parts ...string) {
	t.Helper()
	got := clitest.Run(t, Commands, "logs "+line)
	for _, part := range parts {
		if got.Code != code || !strings.Contains(got.Printed, part) {
			t.Errorf("logs %s: want exit code %d and %q, got %d:\n%s", line, code, part, got.Code, got.Printed)
		}
	}
}

func TestLogsOfWorkloads(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "out", "out-a", "out-b", "out-c")
	bind(w, "tenant", "quorate-operator")
	bind(w, "viewer", "quorate-viewer")
	w.Group("shop", 1, "out-a", "out-b")
	w.Settle()
	logs(t, 0, "res/shop-app -n out", "the agent of out-a is too old", "on out-a: tail -n 100 /run/quorate/logs/out.shop-app.log")

	w.Kill("out-a")
	w.View("out-b", "out-c")
	w.Settle()
	for _, node := range []string{"out-a", "out-b"} {
		setLevel(t, w, node, version.Level3)
	}
	answer(t, env, "out-b")
	const text = "100 lines from out-b\n\\u001b[2Jlast\n"
	for _, line := range []string{"shop", "rg/shop", "out/shop", "shop -n out --as tenant"} {
		logs(t, 0, line, "==> shop-app on out-b <==\n"+text, "has also run on out-a", "--node out-a")
	}
	for _, line := range []string{"out/shop-app", "shop-app -n out", "res/shop-app -n out --as tenant"} {
		logs(t, 0, line, text)
	}
	logs(t, 0, "shop --tail 5 --follow", "5 lines from", "--follow and --since apply only")
	logs(t, 0, "shop --tail -1", "10000 lines from")
	logs(t, 0, "out/shop-ip", "no processes of its own")
	logs(t, 2, "shop --node out-a", "out-a did not answer within 3s: the node is down")
	logs(t, 2, "shop --node out-x", `there is no node "out-x"`)
	logs(t, 2, "shop --node ../x", "is not the name of a node")
	logs(t, 2, "out-a --node out-a", "--node needs a group or a resource")
	logs(t, 2, "shpo", `node, group or resource "shpo" not found`)
	logs(t, 0, "out/shop-app --as viewer", "warning:", "is forbidden", "run on out-b: tail")
	logs(t, 2, "shop -n out --as viewer", "is forbidden", "create, get and delete on logrequests.quorate.io in namespace out", "run on out-b: tail")
	answer(t, env, "out-a")
	logs(t, 0, "out/shop-app --node out-a --as tenant", "100 lines from out-a")

	var left v1alpha1.LogRequestList
	if err := env.Admin.List(t.Context(), &left); err != nil || len(left.Items) > 0 {
		t.Errorf("%d requests are left: %v", len(left.Items), err)
	}
}

func TestAgentWritesOnlyItsOwnRequests(t *testing.T) {
	env, ctx := clitest.StartAPI(t), t.Context()
	request := &v1alpha1.LogRequest{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: "one"},
		Spec:       v1alpha1.LogRequestSpec{ResourceName: "../../etc/shadow", NodeName: "node-a", TailLines: 1, PublicKey: make([]byte, 32)},
	}
	if err := env.Admin.Create(ctx, request); !apierrors.IsInvalid(err) {
		t.Errorf("a path as resourceName: %v", err)
	}
	request.Spec.ResourceName = "shop-ip"
	if err := env.Admin.Create(ctx, request); err != nil {
		t.Fatal(err)
	}
	edited := request.DeepCopy()
	edited.Spec.NodeName = "node-b"
	if err := env.Admin.Update(ctx, edited); !apierrors.IsInvalid(err) {
		t.Errorf("changing the spec: %v", err)
	}
	other := agentClient(t, env, "node-b")
	for _, err := range []error{answerOne(ctx, other, request.DeepCopy()), other.Delete(ctx, request)} {
		if err == nil || !strings.Contains(err.Error(), "may not write a LogRequest for another node") {
			t.Errorf("a write by another node's agent: %v", err)
		}
	}
	own := agentClient(t, env, "node-a.example.com")
	for _, err := range []error{answerOne(ctx, own, request), own.Delete(ctx, request)} {
		if err != nil {
			t.Errorf("a write by the node's agent: %v", err)
		}
	}
}

func TestHostCommandForTheJournal(t *testing.T) {
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "web"}}
	r.Spec.GenericApplication = &v1alpha1.GenericApplication{Output: v1alpha1.OutputJournal}
	if got := hostCommand(r, []string{"node-a"}); !strings.Contains(got, "on node-a: journalctl -t demo.web") {
		t.Errorf("got %q", got)
	}
}
