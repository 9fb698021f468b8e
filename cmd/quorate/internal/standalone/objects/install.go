// Package objects defines and applies the API objects of a standalone cluster.
package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/config"
	"github.com/quorate/quorate/config/crd"
	"github.com/quorate/quorate/internal/join"
	"github.com/quorate/quorate/internal/pki"
)

const (
	// APIPort is the API server's TCP port.
	APIPort = 6443
	// WebhookPort is the manager's TCP port.
	WebhookPort = 9443
	// MetricsPort is the TCP port of the manager's metrics.
	MetricsPort = 9346
	// User is the only user that may change the control plane's group.
	User = pki.ControlPlaneUser
	// FieldManager owns the fields that the package defines.
	FieldManager = "quorate-control-plane"
)

// NewClient returns a client for Quorate's and Kubernetes' core kinds.
func NewClient(cfg *rest.Config) (client.WithWatch, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	cfg = rest.CopyConfig(cfg)
	cfg.QPS = -1
	cfg.WarningHandlerWithContext = rest.NoWarnings{}
	return client.NewWithWatch(cfg, client.Options{Scheme: scheme})
}

// Install applies this version's CRDs, roles, admission policies and webhook.
func Install(ctx context.Context, api client.Client, cluster string) error {
	adapt := strings.NewReplacer(
		"demo-", cluster+"-",
		"service: {name: quorate-webhook, namespace: quorate-system, path: /changes, port: 443}",
		fmt.Sprintf("url: https://127.0.0.1:%d/changes", WebhookPort),
	)
	return errors.Join(
		applyFiles(ctx, api, crd.Bases, strings.NewReplacer()),
		applyFiles(ctx, api, config.API, adapt),
		applyYAML(ctx, api, string(join.RBAC)),
	)
}

func applyFiles(ctx context.Context, api client.Client, files fs.FS, adapt *strings.Replacer) error {
	return fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || path.Base(name) == "kustomization.yaml" {
			return err
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return applyYAML(ctx, api, adapt.Replace(string(text)))
	})
}

func applyYAML(ctx context.Context, api client.Client, text string) error {
	decoder := yaml.NewYAMLToJSONDecoder(strings.NewReader(text))
	for {
		o := &unstructured.Unstructured{}
		if err := decoder.Decode(o); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := apply(ctx, api, o); err != nil {
			return err
		}
	}
}

// apply overwrites other edits, except those to a Role: operators list their own Secrets there.
func apply(ctx context.Context, api client.Client, o *unstructured.Unstructured) error {
	force := o.GetKind() != "Role"
	err := api.Apply(ctx, client.ApplyConfigurationFromUnstructured(o), &client.ApplyOptions{FieldManager: FieldManager, Force: &force})
	if err == nil || !force && apierrors.IsConflict(err) {
		return nil
	}
	return fmt.Errorf("applying %s %s: %w", o.GetKind(), o.GetName(), err)
}
