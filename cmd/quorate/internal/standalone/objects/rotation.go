package objects

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/pki"
)

// RotationSecret has the latest rotation of the CA.
const RotationSecret = "quorate-ca-rotation"

const rotationKey = "rotation.json"

// Rotation is the content of RotationSecret. It is zero if there has been none.
type Rotation struct {
	pki.Rotation
	secret corev1.Secret
}

// ReadRotation reads RotationSecret.
func ReadRotation(ctx context.Context, api client.Reader) (*Rotation, error) {
	r := &Rotation{}
	if err := api.Get(ctx, Key(RotationSecret), &r.secret); err != nil {
		return r, client.IgnoreNotFound(err)
	}
	if err := fileformat.Unmarshal(r.secret.Data[rotationKey], pki.RotationFormat, &r.Rotation); err != nil {
		return r, fmt.Errorf("reading the Secret %s: %w", Key(RotationSecret), err)
	}
	return r, nil
}

// Write fails if the Secret has changed since it was read, so a report never counts for another step.
func (r *Rotation) Write(ctx context.Context, api client.Client) error {
	raw, err := fileformat.Marshal(pki.RotationFormat, r.Rotation)
	if err != nil {
		return err
	}
	r.secret.Data = map[string][]byte{rotationKey: raw}
	if r.secret.ResourceVersion != "" {
		return api.Update(ctx, &r.secret)
	}
	r.secret.Namespace = v1alpha1.SystemNamespace
	r.secret.Name = RotationSecret
	return api.Create(ctx, &r.secret)
}
