package standalone

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/internal/standalone/objects"
)

// saved is what a rebuild needs besides the agent's copy of Quorate's own objects.
type saved struct {
	Keys    map[string][]byte           `json:"keys"`
	Objects []unstructured.Unstructured `json:"objects"`
}

var (
	savedFile = durable.JSON[saved]{Format: 1}
	savedPath = datadir.Default.Path("saved.json")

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
	// init and rebuild create the address last, so an incomplete API never replaces a good copy.
	address, keys, nodes := &v1alpha1.Resource{}, &corev1.Secret{}, &v1alpha1.NodeList{}
	if err := a.Get(ctx, objects.Key(objects.AddressResource), address); err != nil {
		return err
	}
	if err := errors.Join(a.Get(ctx, objects.Key(objects.KeysSecret), keys), a.List(ctx, nodes)); err != nil {
		return err
	}
	vip, _, _ := strings.Cut(address.Spec.IPAddress.Address, "/")
	if err := credentials.SetServers(serverURLs(vip, self, nodes.Items)); err != nil {
		return err
	}
	all := saved{Keys: keys.Data}
	for _, kind := range savedKinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind)
		if err := a.List(ctx, list); err != nil {
			return fmt.Errorf("listing the %ss: %w", kind.Kind, err)
		}
		all.Objects = append(all.Objects, slices.DeleteFunc(list.Items, disposable)...)
	}
	raw, err := fileformat.Marshal(savedFile.Format, all)
	if old, _ := os.ReadFile(savedPath); err != nil || bytes.Equal(old, raw) {
		return err
	}
	return errors.Join(durable.MakeDir(string(datadir.Default)), durable.Replace(savedPath, raw, 0o600))
}

// disposable is true for Kubernetes' own objects, and for join tokens, which a rebuild must not make valid again.
func disposable(o unstructured.Unstructured) bool {
	builtIn := o.GetLabels()["kubernetes.io/bootstrapping"] != ""
	return builtIn || o.Object["type"] == string(corev1.SecretTypeBootstrapToken) || o.GetDeletionTimestamp() != nil
}
