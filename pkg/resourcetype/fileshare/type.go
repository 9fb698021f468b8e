package fileshare

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/nfs"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/smb"
)

// Name is the type's name in Resource.spec.type.
const Name = string(v1alpha1.TypeFileShare)

// Type is the resource type FileShare.
type Type struct {
	backends map[v1alpha1.ShareProtocol]backend.Backend
	secret   func(ctx context.Context, namespace, name string) (map[string][]byte, error)
}

var (
	_ resourcetype.Type       = (*Type)(nil)
	_ resourcetype.Watcher    = (*Type)(nil)
	_ resourcetype.Maintainer = (*Type)(nil)
	_ resourcetype.Freezable  = (*Type)(nil)
	_ resourcetype.Checker    = (*Type)(nil)
	_ resourcetype.Pooled     = (*Type)(nil)
	_ resourcetype.Resumer    = (*Type)(nil)
)

// New returns the type.
func New() *Type {
	return &Type{backends: map[v1alpha1.ShareProtocol]backend.Backend{
		v1alpha1.ShareNFS: nfs.New(),
		v1alpha1.ShareSMB: smb.New(),
	}}
}

// UseSecrets lets the servers read Secrets. Call it before any resource runs.
func (t *Type) UseSecrets(get func(ctx context.Context, namespace, name string) (map[string][]byte, error)) {
	t.secret = get
}

// params returns the parameters in a ResourceSpec, and the backend of their protocol.
func (t *Type) params(raw json.RawMessage) (*v1alpha1.FileShare, backend.Backend, error) {
	var spec struct {
		FileShare *v1alpha1.FileShare `json:"fileShare"`
	}
	if err := json.Unmarshal(raw, &spec); err != nil {
		return nil, nil, fmt.Errorf("reading the spec: %w", err)
	}
	if spec.FileShare == nil {
		return nil, nil, errors.New("the spec has no fileShare")
	}
	b := t.backends[spec.FileShare.Protocol]
	if b == nil {
		return nil, nil, fmt.Errorf("this agent does not support the protocol %q", spec.FileShare.Protocol)
	}
	return spec.FileShare, b, nil
}

// Pool implements resourcetype.Pooled.
func (t *Type) Pool(raw json.RawMessage) string {
	spec, _, err := t.params(raw)
	if err != nil {
		return ""
	}
	return string(spec.Protocol)
}

// Resumes implements resourcetype.Resumer.
func (t *Type) Resumes() {}

// with calls f with the share that inst stands for.
func (t *Type) with(ctx context.Context, inst *resourcetype.Instance, f func(*share, context.Context) error) error {
	s, err := t.shareOf(inst)
	if err != nil {
		return err
	}
	return f(s, ctx)
}

// Online adds the share to its server, which it starts if necessary.
func (t *Type) Online(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(ctx, inst, (*share).online)
}

// Offline removes the share from its server, and stops a server that has no other share.
func (t *Type) Offline(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(ctx, inst, (*share).offline)
}

// Terminate removes the share from its server. It kills the server if no share stays, or if the server does not obey.
func (t *Type) Terminate(ctx context.Context, inst *resourcetype.Instance) error {
	if _, _, err := t.params(inst.Spec); err != nil {
		return nil //nolint:nilerr // nothing can have been started from such a spec
	}
	return t.with(ctx, inst, (*share).terminate)
}

// LooksAlive checks that the server runs, has the share and answers.
func (t *Type) LooksAlive(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(ctx, inst, (*share).looksAlive)
}

// IsAlive checks that the directory is still the shared one, and that the server offers it.
func (t *Type) IsAlive(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(ctx, inst, (*share).isAlive)
}

// Adopt checks that the server runs and has the share.
func (t *Type) Adopt(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(ctx, inst, func(s *share, ctx context.Context) error {
		return s.settled(ctx, func(st *state) error { _, err := s.serving(st); return err })
	})
}

// Maintain applies changed settings and addresses, and reports what is not served.
func (t *Type) Maintain(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(ctx, inst, (*share).maintain)
}

// Watch reports the end of the server at once, and keeps the shared subdirectories up to date.
func (t *Type) Watch(ctx context.Context, inst *resourcetype.Instance) (<-chan error, error) {
	s, err := t.shareOf(inst)
	if err != nil {
		return nil, err
	}
	if s.spec.Subdirectories {
		go s.followSubdirectories(ctx)
	}
	failed := make(chan error, 1)
	go func() {
		defer close(failed)
		if err := s.awaitFailure(ctx); ctx.Err() == nil {
			failed <- err
		}
	}()
	return failed, nil
}

// FreezerPath implements resourcetype.Freezable.
func (t *Type) FreezerPath(inst *resourcetype.Instance) (string, bool) {
	s, err := t.shareOf(inst)
	if err != nil {
		return "", false
	}
	return s.cgroup.Path(), true
}
