package standalone

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
)

// rebuildHost is the API, the agent and the control plane's processes, as a rebuild uses them.
type rebuildHost interface {
	answers(ctx context.Context) bool
	refuses(ctx context.Context) bool
	readState(ctx context.Context) (apiState, error)
	createSaved(ctx context.Context, all []unstructured.Unstructured) error
	groupReady(ctx context.Context) error

	quorateMembers(ctx context.Context) ([]string, error)
	checkSpace() error
	record(m member) error
	lockData(ctx context.Context) (unlock func(), err error)
	// serve runs the control plane on new local data, calls fill, and returns when the group has taken over.
	serve(ctx context.Context, node string, fill func(context.Context) error) error
}

// apiState is how far a running API has been rebuilt.
type apiState struct {
	// complete says that a Cluster has its id and that no restore is at work on it. The id is written last (O31).
	complete bool
	// hasServer says that the control plane has added its own resource, and pinned is that resource's only host.
	hasServer bool
	pinned    string
}

// thisHost is the real rebuildHost.
type thisHost struct{ *admin }

func (thisHost) quorateMembers(ctx context.Context) ([]string, error) { return quorateMembers(ctx) }
func (thisHost) checkSpace() error                                    { return checkSpace() }
func (thisHost) record(m member) error                                { return m.write() }

func (thisHost) lockData(ctx context.Context) (unlock func(), err error) {
	return server.LockData(ctx, time.Minute)
}

func (thisHost) serve(ctx context.Context, node string, fill func(context.Context) error) error {
	return standIn(ctx, &server.Server{Node: node, Rebuilt: true, Populate: fill})
}

func (h thisHost) readState(ctx context.Context) (apiState, error) {
	var state apiState
	clusters := &v1alpha1.ClusterList{}
	if err := h.List(ctx, clusters); err != nil {
		return state, err
	}
	for _, c := range clusters.Items {
		_, recovering := c.Annotations[v1alpha1.RecoveringAnnotation]
		state.complete = state.complete || c.Status.ClusterID != "" && !recovering
	}

	resource := &v1alpha1.Resource{}
	err := h.Get(ctx, objects.Key(objects.ServerResource), resource)
	state.hasServer = err == nil
	state.pinned = pinOf(resource)
	return state, client.IgnoreNotFound(err)
}
