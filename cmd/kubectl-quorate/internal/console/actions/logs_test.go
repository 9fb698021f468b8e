package actions

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/feed"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/logcrypt"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestLogsInASimulation(t *testing.T) {
	b := serve(t, demo(t), true)
	for _, object := range []string{"groups/demo/shop", "resources/demo/shop-ip"} {
		if page := b.Get("/toolbar/" + object); !strings.Contains(page.Body, `href="/logs/`+object+`"`) {
			t.Errorf("%s has no link to its logs: %s", object, page.Text())
		}
		b.Get("/logs/"+object).Want(t, http.StatusOK, "This is a simulation")
	}
	b.Get("/logs/nodes/node-a").Want(t, http.StatusNotFound, "Only groups and resources")
	b.Get("/logs/groups/demo/shop?node=none").Want(t, http.StatusNotFound, "has no node")
	b.Get("/logs/groups/demo/shop?lines=0").Want(t, http.StatusBadRequest, "between 1 and 10000")
}

// answeringAPI answers each LogRequest with markup, and reads other objects from a snapshot.
type answeringAPI struct {
	client.Client
	objects *snapshot.Objects
}

func (answeringAPI) Delete(context.Context, client.Object, ...client.DeleteOption) error { return nil }

func (answeringAPI) Create(_ context.Context, o client.Object, _ ...client.CreateOption) (err error) {
	request := o.(*v1alpha1.LogRequest)
	request.Status.Result = v1alpha1.LogTruncated
	request.Status.Output, err = logcrypt.Seal(request, "<script>alert(1)</script>\x1b[2J from "+request.Spec.NodeName)
	return err
}

func (a answeringAPI) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	if r, isResource := o.(*v1alpha1.Resource); isResource {
		r.Namespace, r.Name = key.Namespace, key.Name
		operation.Find(a.objects, r).(*v1alpha1.Resource).DeepCopyInto(r)
	}
	return nil
}

func TestLogsAreEscaped(t *testing.T) {
	b := serve(t, demo(t), false)
	b.actions.simulation, b.actions.api = nil, answeringAPI{objects: b.objects()}
	page := b.Get("/logs/resources/demo/shop-ip?node=node-c")
	page.Want(t, http.StatusOK, "Only the last 128 KiB")
	if !strings.Contains(page.Body, `&lt;script&gt;alert(1)&lt;/script&gt;\u001b[2J from node-c`) || !strings.Contains(page.Body, `data-stream="/banner"`) {
		t.Errorf("the output is not escaped, or the page is not static:\n%s", page.Body)
	}
}

func TestRetryOnAResourcesPage(t *testing.T) {
	b := serve(t, demo(t), false)
	const toolbar, retry = "/toolbar/resources/demo/shop-ip", `href="/actions/online/groups/demo/shop">Retry`
	if strings.Contains(b.Get(toolbar).Body, retry) {
		t.Error("a resource of an Online group offers Retry")
	}
	objects := demo(t)
	operation.Find(objects, named("", "groups/demo/shop")).(*v1alpha1.ResourceGroup).Status.State = v1alpha1.GroupFailed
	b.source.state.Store(&feed.State{Objects: objects})
	if page := b.Get(toolbar); !strings.Contains(page.Body, retry) {
		t.Errorf("a resource of a Failed group offers no Retry: %s", page.Text())
	}
}
