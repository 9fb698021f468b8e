package objects

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/quorate/quorate/api/v1alpha1"
)

// KeysSecret has a copy of the cluster's CA and list of trusted hosts, so that any host can save them for a rebuild.
const KeysSecret = "quorate-control-plane-keys"

// PublishKeys writes KeysSecret.
func PublishKeys(ctx context.Context, api client.Client, files map[string][]byte) error {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: KeysSecret}}
	_, err := controllerutil.CreateOrUpdate(ctx, api, secret, func() error {
		secret.Data = files
		return nil
	})
	return err
}
