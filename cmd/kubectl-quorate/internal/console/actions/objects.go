package actions

import (
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/pkg/snapshot"
)

// objectPath returns the part of an action's URL that names an object.
func objectPath(object client.Object) string {
	if _, isCluster := object.(*v1alpha1.Cluster); isCluster {
		return "/cluster"
	}
	return pagePath(object)
}

// pagePath returns the path of the page that shows an object.
func pagePath(object client.Object) string {
	return web.ObjectPath(operation.Kind(object), object.GetNamespace(), object.GetName())
}

// named is the inverse of objectPath. It returns an object that has only a kind and a name, or nil.
func named(cluster, path string) client.Object {
	switch parts := strings.Split(path, "/"); {
	case path == "cluster":
		return &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: cluster}}
	case path == "quorum":
		return &v1alpha1.QuorumConfig{ObjectMeta: metav1.ObjectMeta{Name: cluster}}
	case len(parts) == 2 && parts[0] == "nodes":
		return &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: parts[1]}}
	case len(parts) == 3 && parts[0] == "groups":
		return &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: parts[1], Name: parts[2]}}
	case len(parts) == 3 && parts[0] == "resources":
		return &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: parts[1], Name: parts[2]}}
	}
	return nil
}

// subject returns the object that the URL names. It comes from the API server if possible, because the State lags behind and
// lacks the field managers.
func (a *Actions) subject(r *web.Request) (client.Object, error) {
	like := named(r.State.Objects.Name, r.PathValue("object"))
	if like == nil {
		return nil, web.NotFound("The console has no page %s.", r.URL.Path)
	}
	object := operation.Find(r.State.Objects, like)
	if object != nil && a.connected(r) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		switch now, err := operation.Reread(ctx, a.api, like); {
		case err == nil:
			object = now
		case apierrors.IsNotFound(err):
			object = nil
		}
	}
	if object == nil {
		return nil, web.NotFound("%s does not exist. It may have been deleted.", operation.Describe(like))
	}
	return object, nil
}

func (a *Actions) connected(r *web.Request) bool {
	return a.api != nil && r.State.ReachesAPI()
}

// cluster holds the objects that a plan is made from.
type cluster struct {
	objects *snapshot.Objects
	// incomplete says why objects are missing. It is empty if none are.
	incomplete string
}

// read returns the whole cluster. Groups of all namespaces compete for the nodes, so those of one do not suffice for a prediction.
func (a *Actions) read(r *web.Request) cluster {
	c := cluster{objects: r.State.Objects}
	if r.State.Namespace == "" || c.objects.Cluster == nil {
		return c
	}
	err := errors.New("there is no connection to the API server")
	if a.connected(r) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		var all *snapshot.Objects
		if all, err = (&load.Source{Env: a.env.WithCluster(c.objects.Name)}).ReadLive(ctx); err == nil {
			return cluster{objects: all}
		}
	}
	c.incomplete = fmt.Sprintf("this preview covers only namespace %s, and groups in other namespaces may also stop or move: %v", r.State.Namespace, err)
	return c
}
