package standalone

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/position"
	"github.com/quorate/quorate/pkg/snapshot"
)

// saved is what a rebuild needs besides the agent's copy of Quorate's own objects.
type saved struct {
	Keys    map[string][]byte           `json:"keys"`
	Objects []unstructured.Unstructured `json:"objects"`
	// Position is that of the API's data when it first had this content.
	Position position.Position `json:"position,omitzero"`
}

var (
	savedFile = durable.JSON[saved]{Format: 1}

	// savedKinds are in the order of their restore.
	savedKinds = []schema.GroupVersionKind{
		corev1.SchemeGroupVersion.WithKind("Namespace"),
		corev1.SchemeGroupVersion.WithKind("Secret"),
		corev1.SchemeGroupVersion.WithKind("ConfigMap"),
		corev1.SchemeGroupVersion.WithKind("ServiceAccount"),
		rbacv1.SchemeGroupVersion.WithKind("ClusterRole"),
		rbacv1.SchemeGroupVersion.WithKind("ClusterRoleBinding"),
		rbacv1.SchemeGroupVersion.WithKind("Role"),
		rbacv1.SchemeGroupVersion.WithKind("RoleBinding"),
	}
)

// Save refreshes what this host needs without the API: the objects for a rebuild, and the other hosts' addresses.
func Save(ctx context.Context) error {
	m, err := readMember()
	if err != nil {
		return err
	}
	api, err := connect()
	if err != nil {
		return err
	}
	return api.save(ctx, m.Node)
}

func (a *admin) save(ctx context.Context, self string) error {
	address, nodes := &v1alpha1.Resource{}, &v1alpha1.NodeList{}
	if err := a.Get(ctx, objects.Key(objects.AddressResource), address); err != nil {
		_ = addServersFromCopy(ctx, self) // the API's error matters more, and the timer tries again
		return err
	}
	if err := a.List(ctx, nodes); err != nil {
		return err
	}
	vip, _, _ := strings.Cut(address.Spec.IPAddress.Address, "/")
	if err := credentials.SetServers(serverURLs(vip, self, nodes.Items)); err != nil {
		return err
	}
	return hostSaves.update(ctx, a.collect, true)
}

// addServersFromCopy lets this host find an API on a host that has joined since its last save. The agents exchange
// their copies without the API. A copy can also be the older source, so no server is removed.
func addServersFromCopy(ctx context.Context, self string) error {
	file, err := hostCopy(ctx)
	if err != nil {
		return err
	}
	var nodes []v1alpha1.Node
	for _, n := range file.Nodes {
		nodes = append(nodes, *n)
	}
	return credentials.AddServers(peerURLs(self, nodes))
}

// collect reads what is saved. The objects are at least as new as the position.
func (a *admin) collect(ctx context.Context) (saved, error) {
	// init and rebuild create the address last, so an incomplete API never replaces a good copy.
	address := &v1alpha1.Resource{}
	if err := a.Get(ctx, objects.Key(objects.AddressResource), address); err != nil {
		return saved{}, err
	}
	clusters, keys := &v1alpha1.ClusterList{}, &corev1.Secret{}
	own := client.MatchingFields{"metadata.name": address.Labels[snapshot.ControlPlaneLabel]}
	if err := errors.Join(a.List(ctx, clusters, own), a.Get(ctx, objects.Key(objects.KeysSecret), keys)); err != nil {
		return saved{}, err
	}
	if len(clusters.Items) == 0 {
		return saved{}, errors.New("the API has no Cluster, so this host keeps its copy")
	}
	all := saved{Keys: keys.Data, Position: position.Of(&clusters.Items[0], clusters.ResourceVersion)}
	for _, kind := range savedKinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind)
		if err := a.List(ctx, list); err != nil {
			return saved{}, fmt.Errorf("listing the %ss: %w", kind.Kind, err)
		}
		all.Objects = append(all.Objects, slices.DeleteFunc(list.Items, disposable)...)
	}
	return all, nil
}

// disposable is true for Kubernetes' own objects, and for join tokens, which a rebuild must not make valid again.
func disposable(o unstructured.Unstructured) bool {
	builtIn := o.GetLabels()["kubernetes.io/bootstrapping"] != ""
	return builtIn || o.Object["type"] == string(corev1.SecretTypeBootstrapToken) || o.GetDeletionTimestamp() != nil
}
