package server

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
)

// reconciler keeps the control plane's objects as the package and the data directory define them.
type reconciler struct {
	*Server
	onApplied func()

	installed bool
	applied   objects.Plan
	keys      map[string][]byte
	due       time.Time
}

// client loads the kubeconfig each time, because its certificate is renewed.
func (r *reconciler) client() (client.Client, error) {
	cfg, err := clientcmd.BuildConfigFromFlags(LocalURL, r.pki.OwnKubeconfig())
	if err != nil {
		return nil, err
	}
	return objects.NewClient(cfg)
}

// outdated is true during a rolling upgrade. This version's CRDs would drop the newer version's fields.
func (r *reconciler) outdated() bool { return r.own.Older(r.settings.Versions) }

func (r *reconciler) install(ctx context.Context) error {
	if r.installed || r.outdated() {
		return nil
	}
	api, err := r.client()
	if err != nil {
		return err
	}
	err = objects.Install(ctx, api, r.settings.Cluster)
	r.installed = err == nil
	return err
}

func (r *reconciler) step(ctx context.Context) error {
	if err := r.install(ctx); err != nil {
		return err
	}
	disk, diskErr := r.dir.Disk()
	keys, keysErr := r.dir.Keys()
	if err := errors.Join(diskErr, keysErr); err != nil {
		return err
	}
	plan := objects.Plan{Cluster: r.settings.Cluster, Address: r.settings.Address, Disk: disk}
	if r.dir == datadir.Default.Local() {
		plan.Pinned = r.Node
	}
	if plan == r.applied && maps.EqualFunc(keys, r.keys, bytes.Equal) && time.Now().Before(r.due) {
		return nil
	}
	api, err := r.client()
	if err != nil {
		return err
	}
	if err := errors.Join(objects.PublishKeys(ctx, api, keys), plan.Apply(ctx, api)); err != nil {
		return err
	}
	rotating, err := r.rotate(ctx, api)
	if err != nil {
		return err
	}
	interval := time.Minute
	if moving := plan.Pinned != "" && disk.Usable(); moving || rotating {
		interval = 2 * time.Second
	}
	r.applied, r.keys, r.due = plan, keys, time.Now().Add(interval)
	r.onApplied()
	return nil
}

// releaseLease saves the manager from waiting for a crashed predecessor. A manager only connects to the API server of its own run,
// so none can still be leading.
func (r *reconciler) releaseLease(ctx context.Context) error {
	api, err := r.client()
	if err != nil {
		return err
	}
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: "quorate-manager"}}
	return client.IgnoreNotFound(api.Patch(ctx, lease, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"holderIdentity":""}}`))))
}
